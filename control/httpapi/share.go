package httpapi

import (
	"encoding/json"

	"github.com/danielgtaylor/huma/v2"
)

// patternSchemas holds the first of each distinct parameter schema with a pattern, by its JSON.
type patternSchemas map[string]*huma.Schema

// sharePatterns makes equal parameters share one compiled pattern. huma compiles it for each
// operation, and the pattern of an ID takes about 25 kB.
func (known patternSchemas) sharePatterns(_ *huma.OpenAPI, op *huma.Operation) {
	for _, parameter := range op.Parameters {
		schema := parameter.Schema
		if schema == nil || schema.Pattern == "" {
			continue
		}
		constraints := *schema
		constraints.Description = ""
		key, err := json.Marshal(&constraints)
		if err != nil {
			continue // encodeDescription reports it
		}
		if first := known[string(key)]; first != nil {
			description := schema.Description
			*schema = *first // in place, because the operation's validator points to it
			schema.Description = description
		} else {
			known[string(key)] = schema
		}
	}
}
