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
	Yes bool `help:"Do not ask before a shorter retention period deletes data. Without a terminal, such a change needs this flag."`
}

// ConfirmDeletion prints what a change deletes. It fails unless the user agrees, at a terminal or with --yes.
func (c Confirmation) ConfirmDeletion(s Streams, what string) error {
	fmt.Fprintf(s.Stderr, "This permanently deletes %s.\n", what)
	if c.Yes {
		return nil
	}
	if !isTerminal(s.Stderr) { // a script that captures the output would wait for an answer to a hidden question
		return fmt.Errorf("ctl: %w", errUnconfirmed)
	}
	if err := s.AskToContinue(); err != nil {
		return fmt.Errorf("ctl: %w", err)
	}
	return nil
}

var errUnconfirmed = errors.New("nothing was changed; confirm with --yes")

// AskToContinue fails unless the user agrees at a terminal. The output may go through a pipe, as it does
// for an operator who keeps a log with tee. It is for commands that have the flag --yes.
func (s Streams) AskToContinue() error {
	if !isTerminal(s.Stdin) {
		return errUnconfirmed
	}
	fmt.Fprint(s.Stderr, "Continue? [y/N]: ")
	var answer string
	if _, err := fmt.Fscanln(s.Stdin, &answer); err != nil || !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return errors.New("canceled; nothing was changed")
	}
	return nil
}

// ConfirmUncountedDeletion is ConfirmDeletion after a failed count. Its error includes the cause,
// which may be an invalid value.
func (c Confirmation) ConfirmUncountedDeletion(s Streams, what string, cause error) error {
	if err := c.ConfirmDeletion(s, what); err != nil {
		return errors.Join(cause, err)
	}
	return nil
}

func isTerminal(stream any) bool {
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}
