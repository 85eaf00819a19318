package daemon

import (
	"io"
	"os"

	"golang.org/x/term"
)

// MayShowSecrets reports whether a banner goes to a terminal. Any other output is a log, which is
// kept, and which operators paste into requests for help.
func MayShowSecrets(w io.Writer) bool {
	file, ok := w.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
