package cli

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/alecthomas/kong"

	"github.com/sotto-edge/sotto/internal/system/mount"
)

// guardPaths makes each flag and argument that names a path fail if its file system does not respond. A server
// is exempt, and waits for its storage.
func guardPaths(node *kong.Node) {
	if node.Name == "serve" {
		return
	}
	values := slices.Clone(node.Positional)
	for _, flag := range node.Flags {
		values = append(values, flag.Value)
	}
	for _, v := range values {
		if slices.Contains([]string{"existingfile", "existingdir", "path"}, v.Tag.Type) || slices.Contains([]string{"FILE", "DIR"}, v.Tag.PlaceHolder) {
			v.Mapper = pathMapper{v.Mapper}
		}
	}
	for _, child := range node.Children {
		guardPaths(child)
	}
}

// pathMapper probes a path before the parser's own mapper examines it.
type pathMapper struct{ kong.Mapper }

// Decode implements kong.Mapper.
func (m pathMapper) Decode(ctx *kong.DecodeContext, target reflect.Value) error {
	text, _ := ctx.Scan.Peek().Value.(string)
	paths := []string{text}
	if ctx.Value.IsSlice() {
		paths = kong.SplitEscaped(text, ctx.Value.Tag.Sep)
	}
	for _, path := range paths {
		if !ctx.Value.Active || path == "" || path == "-" { // the parser also decodes the defaults of other commands
			continue
		}
		// A relative path needs the working directory, which may be on the share too.
		if err := mount.Await(path, mount.LongWait, func() error { mount.Ping(kong.ExpandPath(path)); return nil }); err != nil {
			return fmt.Errorf("%w; check its server and the network, or name another path", err)
		}
	}
	return m.Mapper.Decode(ctx, target)
}
