package store

import (
	"net/netip"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
)

// Preset is the starting point of a trunk to one service. A trunk keeps no link to it.
type Preset struct {
	Name     string   `json:"name"`
	Title    string   `json:"title"`
	Tested   bool     `json:"tested" doc:"The preset has been tested against the real service."`
	Source   string   `json:"source" doc:"URL of the published requirements."`
	Note     string   `json:"note" doc:"What to enter, and what to set up at the service."`
	Required []string `json:"required" nullable:"false" doc:"Keys that the operator must add."`
	Trunk    Trunk    `json:"trunk"`
}

// ListPresets returns the presets, sorted by name.
func ListPresets() []Preset {
	keys, teams := strings.Fields, parseNetworks("52.112.0.0/14 52.120.0.0/14")
	return []Preset{{
		Name: "3cx", Title: "3CX", Source: "https://www.3cx.com/blog/docs/analyzing-registration/",
		Note:     "The gateway registers as an extension. username is its number, and authUsername its Authentication ID.",
		Required: keys("address username authUsername password"),
		Trunk:    Trunk{Register: true, Codecs: keys("G722 PCMU PCMA"), TrunkIdentity: TrunkIdentity{IdentityHeader: IdentityPreferred}},
	}, {
		Name: "asterisk", Title: "Asterisk", Tested: true,
		Source: "https://docs.asterisk.org/Configuration/Channel-Drivers/SIP/Configuring-res_pjsip/res_pjsip-Configuration-Examples/",
		Note: "In pjsip.conf, create an endpoint, an auth and an aor with max_contacts=1, all named as username. " +
			"Set trust_id_inbound, send_pai and moh_passthrough to yes. A TLS transport needs method=tlsv1_2.",
		Required: keys("address username password"),
		Trunk: Trunk{
			Register: true, Codecs: keys("G722 PCMU PCMA"),
			TrunkIdentity: TrunkIdentity{IdentityHeader: IdentityAsserted}, TrunkBehavior: TrunkBehavior{PBX: true},
		},
	}, {
		Name: "hikari-denwa", Title: "NTT Hikari Denwa",
		Source:   "https://voip-info.jp/index.php?title=%E3%81%B2%E3%81%8B%E3%82%8A%E9%9B%BB%E8%A9%B1HGW_MAC%E8%AA%8D%E8%A8%BC",
		Note:     "address is the home gateway on the same LAN, username an extension such as 7, and authUsername its user ID such as 0007.",
		Required: keys("address username authUsername password"),
		Trunk: Trunk{
			Register: true, Codecs: keys("PCMU"), SRTP: SRTPNone, Region: "JP", NumberFormat: dialplan.FormatNational,
			TrunkIdentity: TrunkIdentity{IdentityHeader: IdentityPreferred}, TrunkBehavior: TrunkBehavior{Rport: RportOmit, DTMF: "inband"},
		},
	}, {
		Name: "sipgate", Title: "sipgate trunking", Source: "https://help.sipgate.de/trunking/wie-setze-ich-bei-sipgate-trunking-die-absenderrufnummer",
		Note:     "username is the trunk's SIP ID, such as 1234567t0.",
		Required: keys("username password callerId"),
		Trunk: Trunk{
			Address: "sipconnect.sipgate.de", Register: true, Codecs: keys("G722 PCMA PCMU"), Region: "DE", NumberFormat: dialplan.FormatDigits,
			TrunkIdentity: TrunkIdentity{IdentityHeader: IdentityPreferred},
		},
	}, {
		Name: "teams", Title: "Microsoft Teams Direct Routing", Source: "https://learn.microsoft.com/en-us/microsoftteams/direct-routing-protocols-sip",
		Note: "Pair the gateway's host name as an SBC without media bypass, and set fromDomain and sip.contact_host to it. " +
			"It needs an RSA certificate from a public CA. Microsoft supports only certified SBCs, and Sotto is not one.",
		Required: keys("fromDomain callerId"),
		Trunk: Trunk{
			Address: "sip.pstnhub.microsoft.com:5061", Transport: "tls", ClientName: "sip.pstnhub.microsoft.com",
			Networks: teams, MediaNetworks: teams, Codecs: keys("G722 PCMU PCMA"), KeepaliveSeconds: 60,
			TrunkIdentity: TrunkIdentity{UserPhone: true, BackupAddresses: keys("sip2.pstnhub.microsoft.com:5061 sip3.pstnhub.microsoft.com:5061")},
		},
	}, {
		Name: "telnyx", Title: "Telnyx", Source: "https://sip.telnyx.com/",
		Note: "Create a SIP connection with credentials, encrypted media (SRTP), the number format +E.164 and an outbound voice profile. " +
			"Outside the US, set address to your region's.",
		Required: keys("username password callerId"),
		Trunk:    Trunk{Address: "sip.telnyx.com", Transport: "tls", Register: true, Codecs: keys("G722 PCMU PCMA")},
	}, {
		Name: "twilio", Title: "Twilio Elastic SIP Trunking", Source: "https://www.twilio.com/docs/sip-trunking",
		Note: "address is the termination URI, NAME.pstn.twilio.com, and username is from its credential list. " +
			"Turn on Secure Trunking, and set the origination URI to sip:HOST:5061;transport=tls.",
		Required: keys("address username password callerId"),
		Trunk: Trunk{
			Transport: "tls", Codecs: keys("PCMU PCMA"), MediaNetworks: parseNetworks("168.86.128.0/18"),
			Networks: parseNetworks(`54.172.60.0/30 54.244.51.0/30 54.171.127.192/30 35.156.191.128/30
				54.65.63.192/30 54.169.127.128/30 54.252.254.64/30 177.71.206.192/30`),
		},
	}}
}

func parseNetworks(list string) (networks []netip.Prefix) {
	for text := range strings.FieldsSeq(list) {
		networks = append(networks, netip.MustParsePrefix(text))
	}
	return networks
}
