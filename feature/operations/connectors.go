package operations

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/control/checkup"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/health"
)

// CertificationError is the reason why a connector could not ask the KMS.
type CertificationError struct{ Reason string }

// Error implements error.
func (e CertificationError) Error() string { return e.Reason }

// examineConnectors has each connector ask the KMS now. It leaves out those that do not answer.
func examineConnectors(connectors []health.Connector) (lines []doctor.Line) {
	approvals, errs := make([]health.Approval, len(connectors)), make([]error, len(connectors))
	var checking sync.WaitGroup // each check takes seconds if the KMS is down
	for i, c := range connectors {
		checking.Go(func() { approvals[i], errs[i] = c.CheckApproval(context.Background()) })
	}
	checking.Wait()
	for i, c := range connectors {
		approval, err := approvals[i], errs[i]
		line := checkup.FormatFault(c.DescribeRefusal(approval))
		switch _, answered := errors.AsType[CertificationError](err); {
		case answered:
			line.Found, line.Do = err.Error(), "a connector is certified only with a running, unsealed KMS and an identity service"
		case err != nil:
			continue
		case approval.Command == "":
			line.Status, line.Found, line.Do = doctor.OK, strings.TrimSpace("the KMS certifies the connector "+approval.Account), ""
		}
		lines = append(lines, line)
	}
	return lines
}
