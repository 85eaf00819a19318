package health

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// WatchCertificate adds the check of the certificate that clients receive, and the metric of its expiry.
// If all clients need the certificate, an invalid file makes the node unready. One by ACME never does,
// because the CA's challenge must still reach the node.
func (m *Monitor) WatchCertificate(cert *tlscert.Source, allClientsNeedIt bool, metrics *obs.Metrics) {
	metrics.GaugeFunc("sotto_certificate_expiry_timestamp_seconds", "Expiry of the certificate of HTTPS and TURN, in seconds since 1970.",
		func() float64 { return float64(cert.Status().NotAfter.Unix()) })
	m.AddCheck(time.Second, func(context.Context) []Fault {
		status := cert.Status()
		problem := status.Check(time.Now())
		if problem == nil {
			return nil
		}
		finding := Fault{Kind: CertificateWarning, Subject: "certificate", Found: problem.Found, Remedy: problem.Remedy}
		if problem.Fatal {
			finding.Kind, finding.Unready = CertificateInvalid, allClientsNeedIt && status.Origin == tlscert.OriginFile
		}
		return []Fault{finding}
	})
}
