// Package clihelp derives shell completions and the manual page from the model of the command line.
package clihelp

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// completionScripts ask the installed binary for candidates, so they never get out of date. Without
// candidates they complete file names.
var completionScripts = map[string]string{
	"bash": `_sotto() {
  mapfile -t COMPREPLY < <(command sotto complete-words -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | cut -f1)
}
complete -o default -F _sotto sotto
`,
	"zsh": `#compdef sotto
_sotto() {
  local -a candidates
  candidates=(${(f)"$(command sotto complete-words -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  candidates=(${candidates/$'\t'/:})
  if (( $#candidates )); then _describe sotto candidates; else _files; fi
}
if [[ $funcstack[1] == _sotto ]]; then _sotto "$@"; else compdef _sotto sotto; fi
`,
	"fish": `function __sotto_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l candidates (command sotto complete-words -- $words[2..-1] "$current" 2>/dev/null)
    if set -q candidates[1]
        printf '%s\n' $candidates
    else
        __fish_complete_path "$current"
    end
end
complete -c sotto -f -a '(__sotto_complete)'
`,
}

// Completion is the command that prints the script for a shell.
type Completion struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Run prints the completion script.
func (c Completion) Run(parsed *kong.Context) error {
	_, err := io.WriteString(parsed.Stdout, completionScripts[c.Shell])
	return err
}

// CompleteWords is the command that those scripts call.
type CompleteWords struct {
	Words []string `arg:"" optional:"" help:"The command line up to the cursor, without the program name."`
}

// Run prints the candidates for the last word, each with a tab and its description.
func (c CompleteWords) Run(parsed *kong.Context) error {
	if len(c.Words) == 0 {
		return nil
	}
	current := c.Words[len(c.Words)-1]
	offer := func(word, help string) {
		if strings.HasPrefix(word, current) {
			summary, _, _ := strings.Cut(help, ". ")
			fmt.Fprintf(parsed.Stdout, "%s\t%s\n", word, strings.TrimSuffix(summary, "."))
		}
	}
	node, value, positional := walkCommandLine(parsed.Model.Node, c.Words[:len(c.Words)-1])
	switch {
	case value == nil && strings.HasPrefix(current, "-"):
		dashes := "--"
		if len(current) > 1 && current[1] != '-' {
			dashes = "-"
		}
		for _, flag := range slices.Concat(node.AllFlags(true)...) {
			offer(dashes+flag.Name, flag.Help)
		}
		return nil
	case value == nil && positional < len(node.Positional):
		value = node.Positional[positional]
	case value == nil && positional == 0:
		for _, child := range node.Children {
			if !child.Hidden {
				offer(child.Name, child.Help)
			}
		}
	}
	if value != nil && value.Enum != "" {
		for _, choice := range value.EnumSlice() {
			offer(choice, "")
		}
	}
	return nil
}

// walkCommandLine returns the command that the words select, the flag whose value is due, if any,
// and the number of positional arguments.
func walkCommandLine(node *kong.Node, words []string) (_ *kong.Node, due *kong.Value, positional int) {
	for _, word := range words {
		child := slices.IndexFunc(node.Children, func(n *kong.Node) bool { return n.Name == word })
		switch {
		case word == "=": // bash splits --flag=value
		case due != nil:
			due = nil
		case len(word) > 1 && word[0] == '-':
			for _, flag := range slices.Concat(node.AllFlags(false)...) {
				if flag.Name == strings.TrimLeft(word, "-") && !flag.IsBool() {
					due = flag.Value
				}
			}
		case child >= 0:
			node = node.Children[child]
		default:
			positional++
		}
	}
	return node, due, positional
}
