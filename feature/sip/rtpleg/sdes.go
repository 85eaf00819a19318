package rtpleg

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pion/srtp/v3"
)

// cryptoSuite is an SRTP transform, by its name in SDP (RFC 4568 §6.2, RFC 6188 §4, RFC 7714 §14.1).
type cryptoSuite struct {
	name                string
	profile             srtp.ProtectionProfile
	keyBytes, saltBytes int
}

// cryptoSuites lists the accepted suites. An offer has the first offeredSuites of them.
var cryptoSuites = []cryptoSuite{
	{"AES_CM_128_HMAC_SHA1_80", srtp.ProtectionProfileAes128CmHmacSha1_80, 16, 14},
	{"AEAD_AES_128_GCM", srtp.ProtectionProfileAeadAes128Gcm, 16, 12},
	{"AEAD_AES_256_GCM", srtp.ProtectionProfileAeadAes256Gcm, 32, 12},
	{"AES_256_CM_HMAC_SHA1_80", srtp.ProtectionProfileAes256CmHmacSha1_80, 32, 14},
	{"AES_CM_128_HMAC_SHA1_32", srtp.ProtectionProfileAes128CmHmacSha1_32, 16, 14},
}

const offeredSuites = 2

// masterKey keys one direction of SRTP. The zero value means no key.
type masterKey struct {
	suite     cryptoSuite
	material  string // key, then salt
	mki       string // master key identifier in each packet, if any
	plainRTCP bool   // SRTCP is authenticated but not encrypted (RFC 4568 §6.3.2)
}

func generateMasterKey(suite cryptoSuite) masterKey {
	material := make([]byte, suite.keyBytes+suite.saltBytes)
	_, _ = rand.Read(material) // it never fails
	return masterKey{suite: suite, material: string(material)}
}

// cryptoAttribute is an a=crypto line (RFC 4568 §9.1).
type cryptoAttribute struct {
	tag uint64
	key masterKey
}

func (c cryptoAttribute) formatAttribute() string {
	line := fmt.Sprintf("a=crypto:%d %s inline:%s", c.tag, c.key.suite.name, base64.StdEncoding.EncodeToString([]byte(c.key.material)))
	if c.key.plainRTCP {
		line += " UNENCRYPTED_SRTCP"
	}
	return line + "\r\n"
}

// parseCrypto refuses several keys in one line, and session parameters that weaken or change the
// transform of the audio (RFC 4568 §6.3). It ignores the key's lifetime.
func parseCrypto(value string) (c cryptoAttribute, ok bool) {
	fields := strings.Fields(value)
	if len(fields) < 3 {
		return c, false
	}
	plainRTCP := false
	for _, parameter := range fields[3:] {
		switch name, argument, _ := strings.Cut(strings.ToUpper(parameter), "="); {
		case name == "UNENCRYPTED_SRTCP":
			plainRTCP = true
		case name == "FEC_ORDER": // the leg negotiates no FEC stream
		case name == "WSH", name == "KDR" && argument == "0", strings.HasPrefix(name, "-"):
		default:
			return c, false
		}
	}
	tag, err := strconv.ParseUint(fields[0], 10, 30)
	i := slices.IndexFunc(cryptoSuites, func(s cryptoSuite) bool { return strings.EqualFold(s.name, fields[1]) })
	info, inline := strings.CutPrefix(fields[2], "inline:")
	if err != nil || i < 0 || !inline || strings.Contains(info, ";") {
		return c, false
	}
	suite, parts := cryptoSuites[i], strings.Split(info, "|")
	material, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(parts[0], "="))
	if err != nil || len(material) != suite.keyBytes+suite.saltBytes {
		return c, false
	}
	c = cryptoAttribute{tag, masterKey{suite: suite, material: string(material), plainRTCP: plainRTCP}}
	if valueText, lengthText, found := strings.Cut(parts[len(parts)-1], ":"); found {
		mki, valueErr := strconv.ParseUint(valueText, 10, 64)
		length, lengthErr := strconv.ParseUint(lengthText, 10, 7)
		if valueErr != nil || lengthErr != nil || length == 0 {
			return c, false
		}
		encoded := make([]byte, length)
		for k := range encoded {
			encoded[len(encoded)-1-k] = byte(mki >> (8 * k))
		}
		c.key.mki = string(encoded)
	}
	return c, true
}
