package config

import (
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// ListFiles returns the files that the configuration refers to, sorted: certificates, keys, the files
// that secrets were read from, and those in database URLs.
func (r *Report) ListFiles() (files []string) {
	for _, o := range r.origins {
		files = append(files, o.secretFile)
	}
	for e := range entries(&r.Config) {
		visitStrings(e.value, e.tag, func(value reflect.Value, tag reflect.StructTag) {
			switch key := tag.Get("toml"); {
			case strings.HasSuffix(key, "_file"):
				files = append(files, value.String())
			case key == "database":
				_, query, _ := strings.Cut(value.String(), "?")
				parameters, _ := url.ParseQuery(query) // returns the valid ones
				for _, name := range []string{"passfile", "sslrootcert", "sslcert", "sslkey"} {
					files = append(files, parameters.Get(name))
				}
			}
		})
	}
	slices.Sort(files)
	return slices.DeleteFunc(slices.Compact(files), func(file string) bool { return file == "" || file == "system" })
}
