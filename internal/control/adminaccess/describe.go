package adminaccess

import "github.com/danielgtaylor/huma/v2"

// Describe adds each operation's permission to an OpenAPI description, as x-permission.
func Describe(description *huma.OpenAPI) {
	for _, route := range ListRoutes() {
		_, path := route.Split()
		item := description.Paths[path]
		if item == nil || route.Permission == Authenticated {
			continue
		}
		for _, op := range []*huma.Operation{item.Get, item.Put, item.Post, item.Patch, item.Delete} {
			if op != nil && op.OperationID == route.Operation {
				op.Extensions = map[string]any{"x-permission": route.Permission}
			}
		}
	}
}
