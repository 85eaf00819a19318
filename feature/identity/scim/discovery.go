package scim

import (
	"net/http"
	"slices"

	elimity "github.com/elimity-com/scim"
	"github.com/elimity-com/scim/optional"
	"github.com/elimity-com/scim/schema"
)

// serveDiscovery serves the configuration endpoints of RFC 7644 §4. The library does not serve the
// resources as well, because it refuses a whole PATCH request for one attribute that it does not know.
func serveDiscovery(w http.ResponseWriter, r *http.Request) error {
	if r.Method != http.MethodGet {
		return &Error{Status: http.StatusMethodNotAllowed, Detail: "this endpoint is read-only"}
	}
	user := schema.CoreUserSchema()
	user.Attributes = slices.DeleteFunc(user.Attributes, func(a schema.CoreAttribute) bool {
		return !slices.Contains([]string{"userName", "displayName", "name", "emails", "active"}, a.Name())
	})
	server, err := elimity.NewServer(&elimity.ServerArgs{
		ServiceProviderConfig: &elimity.ServiceProviderConfig{
			MaxResults: maxPageSize, SupportFiltering: true, SupportPatch: true,
			AuthenticationSchemes: []elimity.AuthenticationScheme{{
				Type: elimity.AuthenticationTypeOauthBearerToken, Name: "Bearer token", Description: "The token of a SCIM directory.", Primary: true,
			}},
		},
		ResourceTypes: []elimity.ResourceType{
			{ID: optional.NewString("User"), Name: "User", Endpoint: "/Users", Schema: user},
			{ID: optional.NewString("Group"), Name: "Group", Endpoint: "/Groups", Schema: schema.CoreGroupSchema()},
		},
	})
	if err == nil {
		http.StripPrefix(Prefix, server).ServeHTTP(w, r)
	}
	return err
}
