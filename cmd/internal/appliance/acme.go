package appliance

import (
	"github.com/sotto-edge/sotto/control/autocert"
	"github.com/sotto-edge/sotto/control/autocert/dbstorage"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// startACME starts plain HTTP and the ACME client, whose state a cluster keeps in its database.
func (a *Appliance) startACME() error {
	client := autocert.Config{Dir: datadir.ACME(a.DataDir)}
	https := a.HTTPS.getAddress()
	if a.Settings.ACME.Directory != "" || autocert.PublicPort(a.Settings.Server) == "443" { // RFC 8737 §3: public CAs connect to port 443
		client.TLS = https
	}
	if a.Cluster != nil && a.ingress.ACMEName != "" {
		var err error
		if client.Storage, err = dbstorage.New(a.Store, a.Seed.Derive("acme storage").Key()); err != nil {
			return err
		}
	}
	if err := a.ingress.OpenACME(a.Settings, client, a.HTTPS.Certificate, https.Port(), &a.Options.Process.Sockets, a.Group); err != nil {
		return err
	}
	if a.ingress.ACME != nil {
		a.Exclusive.Go("acme", a.ingress.ACME.Run)
	}
	return nil
}
