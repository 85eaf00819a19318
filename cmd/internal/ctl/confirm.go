package ctl

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"
)

// Confirmation is the flag of a command whose settings can delete data.
type Confirmation struct {
	Yes bool `help:"Do not ask before a shorter retention period deletes data. Without a terminal, the command never asks."`
}

// ConfirmDeletion prints what a change deletes. At a terminal, it fails unless the user agrees.
func (c Confirmation) ConfirmDeletion(s Streams, what string) error {
	fmt.Fprintf(s.Stderr, "This permanently deletes %s.\n", what)
	if c.Yes || !isTerminal(s.Stdin) || !isTerminal(s.Stderr) {
		return nil
	}
	fmt.Fprint(s.Stderr, "Continue? [y/N]: ")
	var answer string
	if _, err := fmt.Fscanln(s.Stdin, &answer); err != nil || !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return errors.New("ctl: canceled; nothing was changed")
	}
	return nil
}

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
