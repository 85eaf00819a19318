package httpapi

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
)

// inputGuard applies package strictapi to the operations of an API.
type inputGuard struct {
	api    *API
	isLink func(context.Context, *huma.Operation) bool // may be nil
	inputs map[string]strictapi.Input                  // by pattern of the Mux
}

// guardOperation makes an operation refuse the query parameters and the body that its description lacks.
// The check follows the API's middlewares, so a caller is authenticated and audited first.
func (g *inputGuard) guardOperation(_ *huma.OpenAPI, op *huma.Operation) {
	in := strictapi.Input{Body: op.RequestBody != nil, Choices: map[string][]string{}}
	for _, parameter := range op.Parameters {
		if parameter.In != "query" {
			continue
		}
		in.Query = append(in.Query, parameter.Name)
		if parameter.Schema != nil { // huma would take an empty value for an absent one, and apply the default
			for _, choice := range parameter.Schema.Enum {
				in.Choices[parameter.Name] = append(in.Choices[parameter.Name], fmt.Sprint(choice))
			}
		}
	}
	slices.Sort(in.Query)
	g.inputs[op.Method+" "+op.Path] = in
	op.Middlewares = append(slices.Clip(op.Middlewares), func(ctx huma.Context, next func(huma.Context)) {
		if g.isLink == nil || !g.isLink(ctx.Context(), op) {
			r, _ := humago.Unwrap(ctx)
			if refusal := in.Check(r); refusal != nil {
				_ = huma.WriteErr(g.api, ctx, http.StatusUnprocessableEntity, refusal.Error()) // the client may have disconnected
				return
			}
		}
		next(ctx)
	})
}

// CheckInput checks the query and the presence of a body as the request's operation would. Call it
// before forwarding a request over a link, whose other end ignores what it does not know.
func (a *API) CheckInput(r *http.Request) *strictapi.Refusal {
	_, pattern := a.Mux.Handler(r)
	if in, ok := a.guard.inputs[pattern]; ok {
		return in.Check(r)
	}
	return nil
}

// RefuseInput is the strictapi.Responder of routes that answer with problem details.
func RefuseInput(w http.ResponseWriter, refusal *strictapi.Refusal) {
	problem.New(http.StatusUnprocessableEntity, refusal.Problem, refusal.Remedy).Write(w)
}

// Guard makes a route that is not in an API's description refuse a body, and all query parameters but the given ones.
func Guard(handle http.HandlerFunc, query ...string) http.Handler {
	return strictapi.Input{Query: query}.Guard(handle, RefuseInput)
}

// newFormats returns huma's JSON format, whose refusal of a repeated field here has a remedy and is counted.
func newFormats() map[string]huma.Format {
	format := huma.DefaultJSONFormat
	format.Unmarshal = func(data []byte, into any) error {
		err := huma.DefaultJSONFormat.Unmarshal(data, into)
		if _, isValidation := into.(*any); err != nil && isValidation { // huma then decodes the body again, into its type
			if refusal := strictapi.CheckRepetition(data); refusal != nil {
				return refusal
			}
		}
		return err
	}
	return map[string]huma.Format{"application/json": format, "json": format}
}

// explainUnknownFields is a huma.Transformer. huma finds the unknown fields of a body; this counts the
// refusal, and names in its detail those of one object together with the remedy.
func (g *inputGuard) explainUnknownFields(ctx huma.Context, _ string, body any) (any, error) {
	model, ok := body.(*huma.ErrorModel)
	if !ok {
		return body, nil
	}
	var locations []string
	for _, detail := range model.Errors {
		if strictapi.IsRepetition(detail.Message) {
			model.Detail, detail.Value = detail.Message, nil
		}
		if detail.Message == validation.MsgUnexpectedProperty {
			locations = append(locations, strings.TrimPrefix(detail.Location, "body."))
			detail.Value = nil // it may be a secret under a misspelled name
		}
	}
	if len(locations) == 0 {
		return body, nil
	}
	slices.Sort(locations)
	var root *huma.Schema
	if request := ctx.Operation().RequestBody; request != nil && request.Content["application/json"] != nil {
		root = request.Content["application/json"].Schema
	}
	registry := g.api.OpenAPI().Components.Schemas
	path, _, known := locateField(registry, root, locations[0])
	var unknown []string
	for _, location := range locations {
		if parent, name, _ := locateField(registry, root, location); parent == path {
			unknown = append(unknown, name)
		}
	}
	model.Detail = strictapi.RefuseFields(path, unknown, slices.Sorted(maps.Keys(known))).Error()
	return body, nil
}

// locateField splits the location of an unknown field, such as "members[0].rol", into the path of its
// object and its name, and returns the fields of that object.
func locateField(registry huma.Registry, schema *huma.Schema, location string) (path, name string, known map[string]*huma.Schema) {
	for name = location; ; {
		for schema != nil && (schema.Ref != "" || schema.Items != nil) {
			if schema.Ref != "" {
				schema = registry.SchemaFromRef(schema.Ref)
			} else {
				schema = schema.Items
			}
		}
		if schema == nil {
			return path, name, nil
		}
		segment, rest, isNested := strings.Cut(name, ".")
		field, _, _ := strings.Cut(segment, "[")
		inner := schema.Properties[field]
		if values, isMap := schema.AdditionalProperties.(*huma.Schema); isMap {
			inner = values
		}
		if !isNested || inner == nil {
			return path, name, schema.Properties
		}
		schema, path, name = inner, location[:len(location)-len(rest)-1], rest
	}
}
