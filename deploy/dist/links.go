package main

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// relativeLink matches the target of a Markdown link without a scheme, up to its fragment.
var relativeLink = regexp.MustCompile(`\]\([^:#()\s]+[#)]`)

// redirectLinks makes the links of documents lead to the repository where their targets are not among the entries.
func (r *release) redirectLinks(entries []entry) {
	for i, document := range entries {
		if path.Ext(document.path) != ".md" {
			continue
		}
		entries[i].content = relativeLink.ReplaceAllFunc(document.content, func(link []byte) []byte {
			target, end := path.Join(path.Dir(document.path), string(link[2:len(link)-1])), link[len(link)-1]
			_, absent := os.Stat(filepath.Join(r.root, target)) // such as code that only looks like a link
			if absent != nil || slices.ContainsFunc(entries, func(e entry) bool { return strings.HasPrefix(e.path+"/", target+"/") }) {
				return link
			}
			return append([]byte("]("+homepage+"/blob/"+r.commit+"/"+target), end)
		})
	}
}
