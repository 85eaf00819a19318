// Command lint runs the analyzers of go vet, Staticcheck and errorlint in one pass, so that each
// package is loaded and type-checked once, and all results are cached. It takes the arguments of
// staticcheck. It is a module of its own, so that it adds no dependency to Sotto.
//
// Staticcheck's parser does not resolve identifiers, so errorlint exempts no comparison with io.EOF
// here: use errors.Is.
package main

import (
	"os"
	"strings"

	"codeberg.org/polyfloyd/go-errorlint/errorlint"
	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/suite/vet"
	"honnef.co/go/tools/lintcmd"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/staticcheck/sa1019"
	"honnef.co/go/tools/stylecheck"
	"honnef.co/go/tools/unused"
)

// allowX25519Keys drops the findings that age's X25519 keys are deprecated. Installations have such
// backup keys, and age has no other functions for them.
func allowX25519Keys(deprecations *analysis.Analyzer) {
	run := deprecations.Run
	deprecations.Run = func(pass *analysis.Pass) (any, error) {
		filtered := *pass
		filtered.Report = func(d analysis.Diagnostic) {
			if !strings.Contains(d.Message, "X25519") || !strings.Contains(d.Message, "age-encryption.org/pq-warning") {
				pass.Report(d)
			}
		}
		return run(&filtered)
	}
}

func main() {
	allowX25519Keys(sa1019.Analyzer)
	cmd := lintcmd.NewCommand("lint")
	cmd.ParseFlags(os.Args[1:])
	cmd.AddAnalyzers(simple.Analyzers...)
	cmd.AddAnalyzers(staticcheck.Analyzers...)
	cmd.AddAnalyzers(stylecheck.Analyzers...)
	cmd.AddAnalyzers(unused.Analyzer)
	cmd.AddBareAnalyzers(vet.Suite...)
	cmd.AddBareAnalyzers(errorlint.NewAnalyzer())
	cmd.Run()
}
