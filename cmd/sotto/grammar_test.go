package main

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/test/lab/compatlist"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// helpPage is the parsed --help output of one command.
type helpPage struct {
	command     string // such as "sotto kms serve"
	usage       string
	description string
	arguments   []helpRow
	flags       []helpRow
	inherited   []helpRow // flags of the parent command
	subcommands []helpRow
}

type helpRow struct{ name, help string }

var (
	rowPattern  = regexp.MustCompile(`^ +(?:-\w, )?(\S.*?)(?:  +(.*))?$`)
	flagPattern = regexp.MustCompile(`^--(\[no-\])?([\w-]+)\S*?(?:=(.*))?$`)
	// defaultPattern matches a default value that kong prints in place of a placeholder.
	defaultPattern = regexp.MustCompile(`^(".+"|-?\d.*)$`)
)

// helpPrinted stops the parser where the program would exit.
type helpPrinted struct{}

// printHelp returns the output of --help for a command. Building the grammar takes far longer than
// printing a page, so all pages share one parser, apart from the root's and those of the servers,
// which the program parses with a grammar of their own.
func printHelp(t *testing.T, parser *kong.Kong, words []string) (text string) {
	t.Helper()
	args := append(slices.Clip(words), "--help")
	if len(words) == 0 || slices.Contains(words, "serve") {
		code, out, errs := shell(t, args...)
		if code != 0 {
			t.Fatalf("sotto %q: exit code %d: %s", args, code, errs)
		}
		return out
	}
	var out strings.Builder
	parser.Stdout, parser.Exit = &out, func(int) { panic(helpPrinted{}) }
	defer func() {
		if r := recover(); r != nil && r != (helpPrinted{}) {
			panic(r)
		}
		text = out.String()
	}()
	_, err := parser.Parse(args)
	t.Fatalf("sotto %q has printed no help: %v", args, err)
	return ""
}

// readHelp returns the help of a command and of all commands below it.
func readHelp(t *testing.T, parser *kong.Kong, command string, inherited []helpRow) []helpPage {
	t.Helper()
	usage, rest, _ := strings.Cut(printHelp(t, parser, strings.Fields(command)[1:]), "\n")
	page := helpPage{command: command, usage: strings.TrimPrefix(usage, "Usage: "), inherited: inherited}
	inRows := false
	for line := range strings.SplitSeq(rest, "\n") {
		inRows = inRows || line == "Arguments:" || line == "Flags:"
		m := rowPattern.FindStringSubmatch(line)
		switch {
		case !inRows:
			page.description += line + "\n"
		case m == nil || m[1] == "--help":
		case m[1][0] == '-':
			page.flags = append(page.flags, helpRow{m[1], m[2]})
		case m[1][0] == '<' || m[1][0] == '[':
			page.arguments = append(page.arguments, helpRow{m[1], m[2]})
		default:
			page.subcommands = append(page.subcommands, helpRow{"sotto " + m[1], m[2]})
		}
	}
	pages := []helpPage{page}
	for _, sub := range page.subcommands {
		pages = append(pages, readHelp(t, parser, sub.name, page.flags)...)
	}
	return pages
}

// entries returns what a script may rely on: the command, its arguments, its flags and their
// defaults. Names of arguments and placeholders are only text, and are left out.
func (p helpPage) entries() []string {
	out := []string{p.command}
	for i, a := range p.arguments {
		out = append(out, fmt.Sprintf("%s <%d>", p.command, i+1))
		if a.name[0] == '[' {
			out = append(out, fmt.Sprintf("%s <%d> optional", p.command, i+1))
		}
		if strings.Contains(a.name, "...") {
			out = append(out, fmt.Sprintf("%s <%d> repeated", p.command, i+1))
		}
	}
	for _, f := range p.flags {
		m := flagPattern.FindStringSubmatch(f.name)
		negatable, name, value := m[1] != "", p.command+" --"+m[2], m[3]
		switch {
		case negatable:
			out = append(out, name, p.command+" --no-"+m[2])
		case value == "":
			out = append(out, name)
		case defaultPattern.MatchString(value):
			out = append(out, name+"=", name+" default "+strings.Trim(value, `"`))
		default:
			out = append(out, name+"=")
		}
	}
	return out
}

// TestReleasedCommandLine belongs to the compatibility tests of test/compat. It is here
// because only this package has the grammar.
func TestReleasedCommandLine(t *testing.T) {
	t.Setenv("COLUMNS", "10000") // one line for each row
	parser := must.Get(kong.New(new(commands), kong.Name("sotto"), kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true})))(t)
	for _, command := range []string{"ctl sip", "ctl participants remove"} {
		_, want, _ := shell(t, strings.Fields(command+" --help")...)
		if got := printHelp(t, parser, strings.Fields(command)); got != want {
			t.Fatalf("the test's parser prints\n%s\nand the program's\n%s", got, want)
		}
	}
	pages := readHelp(t, parser, "sotto", nil)
	var current []string
	for _, p := range pages {
		current = append(current, p.entries()...)
	}
	// Hidden flags and aliases are not in the help, so they are added to the list by hand. The
	// parser rejects an unknown flag or command before it acts on --help.
	compatlist.Check(t, "cli.txt", current, func(entry string) bool {
		if name, value, ok := strings.Cut(entry, " default "); ok {
			return helpStatesDefault(pages, name, value)
		}
		if strings.HasSuffix(entry, "=") {
			entry += "1"
		}
		code, out, _ := shell(t, append(strings.Fields(entry)[1:], "--help")...)
		// Without a flag, the last word may have been taken as an argument of the parent command.
		parent := entry[:max(strings.LastIndexByte(entry, ' '), 0)]
		usage := regexp.MustCompile(`^Usage: ` + regexp.QuoteMeta(parent) + ` [a-z]`)
		return code == 0 && !strings.Contains(entry, "<") && (strings.Contains(entry, " --") || usage.MatchString(out))
	})
	compatlist.CheckReference(t, "cli.md", formatCLIReference(pages))
}

// helpStatesDefault reports whether a flag's help text, rather than its placeholder, has the default.
func helpStatesDefault(pages []helpPage, commandAndFlag, value string) bool {
	name, flag, _ := strings.Cut(commandAndFlag, " --")
	stated := regexp.MustCompile(`[Dd]efault:? "?` + regexp.QuoteMeta(value) + `\b`)
	return slices.ContainsFunc(pages, func(p helpPage) bool {
		return p.command == name && slices.ContainsFunc(p.flags, func(f helpRow) bool {
			return strings.HasPrefix(f.name, "--"+flag+"=") && stated.MatchString(f.help)
		})
	})
}

// listOwnFlags returns the flags that the command does not inherit from its parent.
func (p helpPage) listOwnFlags() []helpRow {
	return slices.DeleteFunc(slices.Clone(p.flags), func(f helpRow) bool { return slices.Contains(p.inherited, f) })
}

// trimFlagValue returns "--data" for "--data=DIR".
func trimFlagValue(flag string) string {
	name, _, _ := strings.Cut(flag, "=")
	return name
}

// findSharedFlags returns the flags that several commands below the given one define alike. Of
// flags with one name it returns only the most frequent, so that the name identifies it.
func findSharedFlags(pages []helpPage, command string) []helpRow {
	uses := map[helpRow]int{}
	var flags []helpRow
	for _, p := range pages {
		if !strings.HasPrefix(p.command, command+" ") {
			continue
		}
		for _, f := range p.listOwnFlags() {
			if uses[f]++; uses[f] == 2 {
				flags = append(flags, f)
			}
		}
	}
	slices.SortStableFunc(flags, func(a, b helpRow) int {
		return cmp.Or(strings.Compare(trimFlagValue(a.name), trimFlagValue(b.name)), uses[b]-uses[a])
	})
	return slices.CompactFunc(flags, func(a, b helpRow) bool { return trimFlagValue(a.name) == trimFlagValue(b.name) })
}

// formatUsage returns the usage line without the required flags that the command inherits.
func (p helpPage) formatUsage() string {
	words := slices.DeleteFunc(strings.Fields(p.usage), func(word string) bool {
		return slices.ContainsFunc(p.inherited, func(f helpRow) bool { return f.name == word })
	})
	return strings.Join(words, " ")
}

func formatCLIReference(pages []helpPage) string {
	var b strings.Builder
	b.WriteString(`# Command-line reference

Flags may be written with one dash or two. A command also accepts the flags of its parent commands.
A flag that several commands of a group share is described once, at the start of the group.
The exit status is 0 on success, 1 on failure and 2 for a usage error.
`)
	table := func(title string, rows []helpRow, format func(name string) string) {
		if len(rows) > 0 {
			fmt.Fprintf(&b, "\n| %s | Description |\n|---|---|\n", title)
		}
		for _, r := range rows {
			fmt.Fprintf(&b, "| %s | %s |\n", format(r.name), compatlist.EscapeMarkdown(r.help))
		}
	}
	code := func(name string) string { return compatlist.EscapeMarkdown("`" + name + "`") }
	anchor := func(command string) string { return "#" + strings.ReplaceAll(command, " ", "-") }
	table("Command", pages[0].subcommands, func(name string) string { return fmt.Sprintf("[%s](%s)", code(name), anchor(name)) })
	table("Flag", pages[0].flags, code)

	var group string
	var shared []helpRow
	for _, p := range pages[1:] {
		depth := strings.Count(p.command, " ")
		fmt.Fprintf(&b, "\n%s %s\n\n", strings.Repeat("#", depth+1), p.command)
		if usage := strings.NewReplacer(" [flags]", "", " <command>", "").Replace(p.formatUsage()); usage != p.command {
			fmt.Fprintf(&b, "`%s`\n\n", usage)
		}
		fmt.Fprintln(&b, compatlist.EscapeMarkdown(strings.TrimSpace(p.description)))
		for i, argument := range p.arguments {
			if i == 0 {
				b.WriteString("\n")
			}
			fmt.Fprintf(&b, "- `%s`: %s\n", argument.name, compatlist.EscapeMarkdown(argument.help))
		}
		if depth == 1 {
			group, shared = p.command, findSharedFlags(pages, p.command)
			table("Flag", p.listOwnFlags(), code)
			table("Shared flag", shared, code)
			continue
		}
		var own []helpRow
		var names []string
		for _, f := range p.listOwnFlags() {
			if slices.Contains(shared, f) {
				names = append(names, "`"+trimFlagValue(f.name)+"`")
			} else {
				own = append(own, f)
			}
		}
		table("Flag", own, code)
		if len(names) > 0 {
			fmt.Fprintf(&b, "\n[Shared flags](%s): %s\n", anchor(group), strings.Join(names, ", "))
		}
	}
	return b.String()
}
