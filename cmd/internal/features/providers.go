package features

import (
	"fmt"
	"net/url"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/apiclient"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// examineProviders warns of identity providers that identify users by their addresses. It needs the
// operator socket of a running identity service; another check reports a service that is down.
func examineProviders(dir string) (lines []doctor.Line) {
	service := apiclient.Identity(filepath.Join(datadir.Identity(dir), datadir.IdentityAdminSocket))
	service.Timeout = 5 * time.Second
	var all wire.Organisations
	if service.Get("/v1/organisations", &all) != nil {
		return nil
	}
	for _, o := range all.Organisations {
		var list wire.Providers
		if err := service.Get("/v1/providers?organisation="+url.QueryEscape(o.Domain), &list); err != nil {
			return append(lines, doctor.Line{Status: doctor.Warn, Check: "single sign-on", Found: "not tested: " + err.Error(), Do: "run `sotto ctl sso test` for each provider"})
		}
		for _, p := range list.Providers {
			if w := p.SubjectWarning; w != nil {
				lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "single sign-on", Found: fmt.Sprintf("%q of %s: %s", p.Name, o.Domain, w.Detail), Do: w.Hint})
			}
		}
	}
	return lines
}
