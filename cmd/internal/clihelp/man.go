package clihelp

import (
	"fmt"
	"io"
	"strings"

	"github.com/alecthomas/kong"
)

// PrintManPage prints sotto(1), which is generated from the help of the commands.
func PrintManPage(parsed *kong.Context, version string) error {
	var page strings.Builder
	fmt.Fprintf(&page, `.TH SOTTO 1 "" "Sotto %s" "User Commands"
.nh
.ad l
.SH NAME
sotto \- video meeting server with end-to-end encryption
.SH SYNOPSIS
.B sotto
.I command
.RI [ flags ]
.SH DESCRIPTION
%s
.PP
A flag can be written with one dash or two. The flags of a command also apply to its subcommands.
.SH COMMANDS
`, version, escapeRoff(parsed.Model.Help))
	for _, command := range parsed.Model.Children {
		writeManSection(&page, command)
	}
	page.WriteString(`.SH EXIT STATUS
0 for success, 1 for a failure and 2 for a usage error.
.SH FILES
.TP
.I /etc/sotto/sotto.toml
The configuration file of the systemd units, and the default of other commands. \fBsotto config\fR prints every key.
.TP
.I /var/lib/sotto
The default data directory of root.
.TP
.I /var/lib/sotto\-services
The directories of the services that have their own systemd units.
.SH SEE ALSO
The manual in \fI/usr/share/doc/sotto/docs\fR, starting with \fIREADME.md\fR.
`)
	_, err := io.WriteString(parsed.Stdout, page.String())
	return err
}

// writeManSection describes a command and its subcommands.
func writeManSection(page *strings.Builder, command *kong.Node) {
	if command.Hidden {
		return
	}
	heading := ""
	for node := command; node != nil; node = node.Parent {
		heading = strings.TrimSpace(node.Name + " " + heading)
	}
	for _, argument := range command.Positional {
		heading += " " + argument.Summary()
	}
	fmt.Fprintf(page, ".SS %s\n%s\n", escapeRoff(heading), escapeRoff(command.Help))
	for _, argument := range command.Positional {
		fmt.Fprintf(page, ".TP\n\\fI%s\\fR\n%s\n", escapeRoff(argument.Name), escapeRoff(argument.Help))
	}
	for _, flag := range command.Flags {
		if !flag.Hidden {
			fmt.Fprintf(page, ".TP\n\\fB%s\\fR\n%s\n", escapeRoff(flag.String()), escapeRoff(flag.Help))
		}
	}
	for _, child := range command.Children {
		writeManSection(page, child)
	}
}

// escapeRoff returns one line of roff that displays the text as it is.
func escapeRoff(text string) string {
	var b strings.Builder
	b.WriteString(`\&`) // a leading dot or apostrophe would start a request
	for _, r := range strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, `"`, `\(dq`, "\n", " ").Replace(text) {
		if r < 0x80 {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, `\[u%04X]`, r)
		}
	}
	return b.String()
}
