package identityctl

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/feature/identity/switches"
)

type featuresLimit struct {
	organisationFlag
	Feature string `arg:"" optional:"" help:"Feature. Without it, the limits are listed."`
	Users   string `arg:"" optional:"" help:"Maximum number of users, or none."`
}

// Run lists the user limits, or changes one.
func (v featuresLimit) Run(c *Client) error {
	path := "/feature-limits/" + url.PathEscape(v.Feature) + v.query()
	switch users, err := strconv.ParseInt(v.Users, 10, 64); {
	case v.Users == "none":
		return c.callIdentity(http.MethodDelete, path, nil, nil, ctl.PrintLine("limit removed"))
	case err == nil:
		return c.callIdentity(http.MethodPut, path, switches.FeatureLimit{Users: users}, nil, ctl.PrintLine("limit set"))
	case v.Feature != "":
		return fmt.Errorf("ctl: %q: want a number of users, or none", v.Users)
	}
	var out switches.FeatureLimits
	return c.callIdentity(http.MethodGet, "/feature-limits"+v.query(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "FEATURE\tLIMIT\tASSIGNED\tWAITING")
		for _, name := range slices.Sorted(maps.Keys(out.Limits)) {
			usage := out.Limits[name]
			fmt.Fprintf(w, "%s\t%d\t%d\t%d\n", name, usage.Users, usage.Assigned, usage.Waiting)
		}
	})
}
