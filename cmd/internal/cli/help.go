package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// A commandGroup is a heading of --help, and the names of its commands.
type commandGroup struct{ title, commands string }

// commandGroups arranges the long lists of commands by task. The key is the parent command.
var commandGroups = map[string][]commandGroup{
	"": {
		{"Get started:", "serve setup doctor test config"},
		{"Administer:", "ctl apps compliance"},
		{"Back up and move data:", "backup restore recovery-kit migrate"},
		{"Run one service on its own:", "turn kms identity sip content inbound recording streaming captions"},
		{"Measure, verify and develop:", "bench verify-client sdk"},
		{"Packages and shells:", "version completion man unit kube"},
	},
	"ctl": {
		{"Meetings:", "conferences rooms participants tokens encryption recording captions whip stream stream-keys"},
		{"Accounts:", "users groups devices factors organisations policy sso directories"},
		{"Messaging and telephones:", "messaging features sip"},
		{"Applications and access:", "application-keys webhooks bots integrations catalog oauth admin-tokens grants signing-keys"},
		{"Servers:", "ready cluster node site turn settings update storage backups acknowledge-rewind"},
		{"Logs and usage:", "logs activity audit history usage"},
	},
}

// maxUngrouped is the longest list of commands that needs no headings.
const maxUngrouped = 10

// printHelp groups the commands only now, because kong would pass a command's group on to its subcommands.
func printHelp(options kong.HelpOptions, ctx *kong.Context) error {
	parent, groups := ctx.Model.Node, commandGroups[""]
	if selected := ctx.Selected(); selected != nil {
		parent, groups = selected, commandGroups[selected.Path()]
	}
	if len(parent.Children) > maxUngrouped {
		parent.Children = slices.DeleteFunc(parent.Children, func(child *kong.Node) bool { return child.Hidden }) // each would print its heading
		var order []string
		for _, g := range groups {
			names := strings.Fields(g.commands)
			order = append(order, names...)
			for _, child := range parent.Children {
				if slices.Contains(names, child.Name) {
					child.Group = &kong.Group{Key: g.title, Title: g.title}
				}
			}
		}
		slices.SortStableFunc(parent.Children, func(a, b *kong.Node) int {
			return cmp.Compare(slices.Index(order, a.Name), slices.Index(order, b.Name))
		})
	}
	describeAlternatives(parent)
	return kong.DefaultHelpPrinter(options, ctx)
}

// describeAlternatives takes required flags that exclude each other out of the usage line, which would demand all.
func describeAlternatives(command *kong.Node) {
	var names []string
	for _, flag := range command.Flags {
		if flag.Required && len(flag.Xor) > 0 {
			flag.Required, names = false, append(names, "--"+flag.Name)
		}
	}
	if len(names) > 0 {
		command.Help += " Give one of these flags: " + strings.Join(names, ", ") + "."
	}
}
