// Package cli is the command line that sotto, sotto-edge and sotto-turn share: its parser, the location of
// the configuration and the data, and the commands config and version. Start with [Main].
package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/internal/system/idlememory"
)

// Program describes a command line.
type Program struct {
	Edition     edition.Edition
	Description string
	// Grammar points to the struct of the commands. Their Run methods can take an [Environment] and
	// ctl.Streams.
	Grammar any
	// Bindings gives those methods further arguments. `config check` needs a [Preflight].
	Bindings []kong.Option
	// Prepare, if not nil, is called before the selected command.
	Prepare func(*kong.Context) error
}

// Environment is a command's view of the process, which tests replace.
type Environment struct {
	In       io.Reader // nil: no input
	Out, Err io.Writer
	Getenv   func(string) string
	Environ  []string // for the configuration
	UID      int
	Edition  edition.Edition // set by Execute
	// NoteConfig, if not nil, is called with each valid configuration that a command reads.
	NoteConfig func(config.Config)
}

// Streams returns the standard streams.
func (e Environment) Streams() ctl.Streams {
	return ctl.Streams{Stdin: e.In, Stdout: e.Out, Stderr: e.Err}
}

// Failed is an error that has already been reported; it only sets the exit code.
type Failed struct{ Code int }

// Error implements error.
func (Failed) Error() string { return "failed" }

// Main calls execute with the arguments and the environment of the process, and exits with its result.
func Main(execute func(args []string, env Environment) int) {
	runtime.MemProfileRate = 0 // no command writes a heap profile
	go idlememory.Watch()      // ends with the process
	os.Exit(execute(os.Args[1:], Environment{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Getenv: os.Getenv, Environ: os.Environ(), UID: os.Getuid()}))
}

// Execute runs one command line and returns the exit code: 0 for success, 1 for failure and 2 for
// a usage error.
func (p Program) Execute(args []string, env Environment) (code int) {
	if len(args) == 0 {
		env.Out = env.Err
		p.Execute([]string{"--help"}, env)
		return 2
	}
	type exit struct{ code int }
	defer func() { // --help exits from within the parser
		if r := recover(); r != nil {
			e, ok := r.(exit)
			if !ok {
				panic(r)
			}
			code = e.code
		}
	}()
	env.Edition = p.Edition
	parser, err := kong.New(p.Grammar, append([]kong.Option{
		kong.Name(p.Edition.String()),
		kong.Description(p.Description),
		kong.Writers(env.Out, env.Err),
		kong.Exit(func(code int) { panic(exit{code}) }),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, NoExpandSubcommands: true}),
		kong.Help(printHelp),
		kong.Bind(env, env.Streams()),
	}, p.Bindings...)...)
	if err != nil {
		panic(err) // the command structs are invalid
	}
	guardPaths(parser.Model.Node)
	command, err := parser.Parse(expandAliases(longFlags(args)))
	if err != nil {
		fmt.Fprintf(env.Err, "%s: %v\n", p.Edition, err)
		var parse *kong.ParseError
		if errors.As(err, &parse) {
			fmt.Fprintf(env.Err, "run `%s --help` or `%[1]s COMMAND --help` for usage\n", p.Edition)
		}
		return 2
	}
	selectInstalledConfig(command, env)
	if p.Prepare != nil {
		err = p.Prepare(command)
	}
	if err == nil {
		releaseOtherCommands(command)
		err = command.Run()
	}
	var reported Failed
	switch {
	case err == nil:
		return 0
	case errors.As(err, &reported):
		return reported.Code
	}
	printError(env, command.Command(), err)
	return 1
}

// releaseOtherCommands frees the model of the subcommands that a server does not run.
func releaseOtherCommands(command *kong.Context) {
	if selected := command.Selected(); selected != nil && selected.Name == "serve" {
		for node := selected; node != nil; node = node.Parent {
			node.Children = nil
		}
	}
}

var oneDash = regexp.MustCompile(`^-[a-z][a-z0-9-]+(=.*)?$`)

// longFlags accepts long flags with a single dash, as in `sotto serve -data DIR`. This is
// unambiguous because no command combines one-letter flags.
func longFlags(args []string) []string {
	out := make([]string, len(args))
	for i, a := range args {
		if a == "--" {
			copy(out[i:], args[i:])
			break
		}
		if oneDash.MatchString(a) {
			a = "-" + a
		}
		out[i] = a
	}
	return out
}
