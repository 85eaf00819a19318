package sso

import (
	"fmt"
	"io"
	"time"
)

// SignInProblem is a sign-in that was refused, or accepted without a detail.
type SignInProblem struct {
	At      time.Time `json:"at"`
	Refused bool      `json:"refused"`
	Cause   string    `json:"cause"`
	Detail  string    `json:"detail"`
	Remedy  string    `json:"remedy"`
}

// SignInProblems lists the recent problems of a provider, newest first.
type SignInProblems struct {
	Problems []SignInProblem `json:"problems" nullable:"false"`
}

// WriteTable prints the problems in columns that are separated by tabs.
func (list *SignInProblems) WriteTable(w io.Writer) {
	if len(list.Problems) == 0 {
		fmt.Fprintln(w, "no recent problems")
	}
	for _, p := range list.Problems {
		outcome := "accepted"
		if p.Refused {
			outcome = "refused"
		}
		fmt.Fprintf(w, "%s\t%s\t%s\n\tdetail\t%s\n\tremedy\t%s\n", p.At.Format(time.RFC3339), outcome, p.Cause, p.Detail, p.Remedy)
	}
}
