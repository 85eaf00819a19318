package clusterctl

import (
	"fmt"
	"io"

	"github.com/sotto-edge/sotto/control/admin"
)

func printRedundancy(w io.Writer, s admin.ClusterStatus) {
	verdict := "N+1 holds for meetings"
	if !s.Redundant {
		verdict = "N+1 does not hold"
	} else if len(s.SinglePoints) > 0 {
		verdict += ", except as listed below"
	}
	fmt.Fprintf(w, "\n%s; %s.\n", verdict, s.Redundancy)
	if s.Redundant && len(s.SinglePoints) == 0 {
		fmt.Fprint(w, "\nNo single point of failure was found.\n")
	}
	printFindings(w, "Single points of failure", s.SinglePoints)
	printFindings(w, "Not visible to the cluster", s.Unobserved)
}

func printFindings(w io.Writer, title string, findings []admin.RedundancyFinding) {
	if len(findings) > 0 {
		fmt.Fprintf(w, "\n%s:\n", title)
	}
	for _, f := range findings {
		fmt.Fprintf(w, "  %s\t%s\n\t-> %s\n", f.Kind, f.Found, f.Remedy)
	}
}
