package relaysetup

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

type mediaServer struct {
	description string
	ports       string // empty: unknown
	whyUnknown  string
}

// The expressions for comments also match strings, which may contain the marks of a comment.
const stringOrLineComment = `"(?:[^"\\\n]|\\.)*"|(?:#|//).*`

// The syntax of Janus's file is libconfig, and that of Jitsi Videobridge's is HOCON.
var (
	janusComment = lazyregexp.New(stringOrLineComment + `|(?s:/\*.*?(?:\*/|$))`)
	janusRange   = lazyregexp.New(`\brtp_port_range\s*[=:]\s*"(\d+-\d+)"`)

	bridgeComment = lazyregexp.New(stringOrLineComment)
	// videobridge.ice.udp.port, nested or dotted. The group is empty for another value, such as a substitution.
	bridgePort = lazyregexp.New(`\budp(?:\.|\s*[=:]?\s*\{(?:[^}]*[\s,])?)port\s*[=:]\s*"?(\d*)`)
	// This property overrides jvb.conf.
	legacyBridgePort = lazyregexp.New(`(?m)^\s*org\.jitsi\.videobridge\.SINGLE_PORT_HARVESTER_PORT\s*[=:]\s*(\d+)`)

	includeDirective = lazyregexp.New(`\binclude\s+(?:(?:required|file)\(\s*)*"([^"]+)"[ \t)]*`)
)

func findMediaServers(root fs.FS) (found []mediaServer) {
	if text, err := readExpanded(root, "etc/jitsi/videobridge/jvb.conf", bridgeComment().ReplaceAllStringFunc); err == nil {
		bridge := mediaServer{description: "Jitsi Videobridge", ports: "10000", whyUnknown: "the UDP port in jvb.conf is not a number"}
		for _, m := range bridgePort().FindAllStringSubmatch(text, -1) { // the last value counts
			bridge.ports = m[1]
		}
		legacy, _ := fs.ReadFile(root, "etc/jitsi/videobridge/sip-communicator.properties") // it may not exist
		for _, m := range legacyBridgePort().FindAllSubmatch(legacy, -1) {
			bridge.ports = string(m[1])
		}
		found = append(found, bridge)
	}
	for _, prefix := range []string{"", "usr/local/", "opt/janus/"} {
		text, err := readExpanded(root, prefix+"etc/janus/janus.jcfg", janusComment().ReplaceAllStringFunc)
		if err != nil {
			continue
		}
		janus := mediaServer{description: "Janus", whyUnknown: "Janus may use any port until you set rtp_port_range in janus.jcfg"}
		if m := janusRange().FindStringSubmatch(text); m != nil {
			janus.ports = m[1]
		}
		found = append(found, janus)
	}
	return found
}

// readExpanded returns a configuration file without its comments, and with the text of the files that it includes.
func readExpanded(root fs.FS, name string, replaceComments func(string, func(string) string) string, including ...string) (string, error) {
	file, err := fs.ReadFile(root, name)
	if err != nil || slices.Contains(including, name) {
		return "", err
	}
	text := replaceComments(string(file), func(match string) string {
		if strings.HasPrefix(match, `"`) {
			return match
		}
		return " "
	})
	return includeDirective().ReplaceAllStringFunc(text, func(directive string) string {
		other := includeDirective().FindStringSubmatch(directive)[1]
		if !path.IsAbs(other) {
			other = path.Join("/", path.Dir(name), other)
		}
		included, _ := readExpanded(root, path.Clean(other)[1:], replaceComments, append(including, name)...) // HOCON skips a missing file
		return "\n" + included + "\n"
	}), nil
}
