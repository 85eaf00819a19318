package health

import (
	"context"
	"time"
)

// The KMS audits each request for a certificate, so a connector is asked again only after a change of
// the approvals. These intervals apply while the approvals cannot be read.
const (
	approvedInterval   = time.Hour
	unapprovedInterval = 5 * time.Minute
)

// Connector is a running connector, which the KMS must certify.
type Connector struct {
	Service string
	// Instance changes when the connector's key may have changed.
	Instance string
	// CheckApproval has the connector ask the KMS.
	CheckApproval func(context.Context) (Approval, error)
}

// Approval is the answer of the KMS to a connector.
type Approval struct {
	Account string
	Command string // that approves the connector; empty: it is approved
}

// DescribeRefusal returns the fault of a connector that is not approved.
func (c Connector) DescribeRefusal(a Approval) Fault {
	return Fault{
		Kind: ConnectorNotApproved, Subject: c.Service,
		Found:  "the connector's key is not approved, so it cannot prove its identity in encrypted meetings",
		Remedy: "have two officers, or the single administrator, approve it in the console or run `" + a.Command + "`",
	}
}

// NewConnectorCheck returns a check of the connectors' approvals. readRevision returns a text that
// changes with the approvals of the KMS, or "" if they cannot be read.
func NewConnectorCheck(list func(context.Context) []Connector, readRevision func(context.Context) string) Check {
	type answer struct {
		Approval
		revision string
		expires  time.Time
	}
	var answers map[string]answer
	return func(ctx context.Context) (faults []Fault) {
		connectors, previous := list(ctx), answers
		if len(connectors) == 0 {
			return nil
		}
		answers = map[string]answer{}
		revision := readRevision(ctx)
		for _, c := range connectors {
			a := previous[c.Service+c.Instance]
			if revision != "" && revision != a.revision || revision == "" && time.Now().After(a.expires) {
				if approval, err := c.CheckApproval(ctx); err == nil { // otherwise the last answer stands
					if a = (answer{approval, revision, time.Now().Add(approvedInterval)}); a.Command != "" {
						a.expires = time.Now().Add(unapprovedInterval)
					}
				}
			}
			if answers[c.Service+c.Instance] = a; a.Command != "" {
				faults = append(faults, c.DescribeRefusal(a.Approval))
			}
		}
		return faults
	}
}
