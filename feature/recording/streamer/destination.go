package streamer

import (
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// maxKeyLength is not part of the pattern, where the repetition would allocate 400 kB in every process.
const maxKeyLength = 512

// A key is one path segment, so it changes neither the host nor the directory of a destination.
// Some RTMP services put a query into it.
var (
	validRTMPKey = regexp.MustCompile(`^\w[\w.~=?&%+:-]*$`)
	validHLSKey  = lazyregexp.New(`^\w[\w-]{0,63}$`)
)

// destinations are the entries of streaming.destinations: NAME=TARGET.
type destinations []string

func (all destinations) list() []streamlink.Destination {
	list := []streamlink.Destination{}
	for _, entry := range all {
		name, target, _ := strings.Cut(entry, "=")
		server := "HLS"
		if u, err := url.Parse(target); err == nil && u.Host != "" {
			server = u.Hostname()
		}
		list = append(list, streamlink.Destination{Name: name, NeedsKey: strings.HasSuffix(target, "/"), Label: e2eeformat.Sanitize(name + " (" + server + ")")})
	}
	return list
}

// find returns the destination of a name and its target.
func (all destinations) find(name string) (streamlink.Destination, string, error) {
	for i, d := range all.list() {
		if d.Name == name {
			return d, all[i][len(name)+1:], nil
		}
	}
	return streamlink.Destination{}, "", &streamlink.Refusal{Detail: "streaming.destinations has no destination of that name"}
}

// resolve returns the URL or directory to stream to. Errors quote neither argument.
func (all destinations) resolve(name, key string) (string, error) {
	d, target, err := all.find(name)
	if err != nil {
		return "", err
	}
	valid := validRTMPKey
	if strings.HasPrefix(target, "/") {
		valid = validHLSKey()
	}
	switch {
	case !d.NeedsKey && key != "":
		return "", &streamlink.Refusal{Detail: "the destination takes no stream key"}
	case d.NeedsKey && (len(key) > maxKeyLength || !valid.MatchString(key)):
		return "", &streamlink.Refusal{Detail: "the stream key is missing or invalid"}
	}
	return target + key, nil
}

// redact removes the secrets of a target from a message of ffmpeg or of the destination, which may
// quote any piece of it.
func redact(message, target string) string {
	secret := target[strings.LastIndexByte(target, '/')+1:]
	if u, err := url.Parse(target); err == nil {
		secret += "?" + u.RawQuery + "?" + u.User.String()
	}
	message = strings.ReplaceAll(message, target, "[destination]")
	pieces := strings.FieldsFunc(secret, func(r rune) bool { return strings.ContainsRune("?&=:", r) })
	slices.SortFunc(pieces, func(a, b string) int { return len(b) - len(a) })
	for _, piece := range pieces {
		message = strings.ReplaceAll(message, piece, "…")
	}
	return message
}
