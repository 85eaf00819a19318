//go:build linux

package siptest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// asteriskModules are those of a PBX with SIP phones. No other is loaded, so that nothing else listens.
const asteriskModules = `res_pjproject res_sorcery_config res_sorcery_memory res_sorcery_astdb res_pjsip res_pjsip_session
	res_pjsip_pubsub res_pjsip_sdp_rtp res_pjsip_authenticator_digest res_pjsip_endpoint_identifier_user res_pjsip_registrar
	res_pjsip_caller_id res_pjsip_header_funcs res_pjsip_refer res_pjsip_nat res_pjsip_dtmf_info
	res_rtp_asterisk res_timing_timerfd res_musiconhold
	chan_pjsip pbx_config app_dial app_echo app_verbose func_callerid codec_ulaw codec_alaw codec_g722 codec_resample format_wav
	bridge_simple bridge_native_rtp bridge_softmix bridge_holding`

// StartAsterisk starts a PBX on UDP, without stored registrations. Its music on hold is a tone.
func StartAsterisk(t testing.TB, address, pjsip, extensions string, music int) *lab.Process {
	t.Helper()
	root, dir := suite.RequireTool(t, "asterisk"), t.TempDir()
	must.Succeed(t, os.Mkdir(filepath.Join(dir, "music"), 0o700))
	directories := "[directories]\nastmoddir=" + filepath.Join(root, "modules") + "\nastdatadir=" + filepath.Join(root, "usr/share/asterisk")
	for _, name := range strings.Fields("etc varlib db key spool run log cache") {
		directories += "\nast" + name + "dir=" + dir
	}
	for name, text := range map[string]string{
		"asterisk.conf":    directories,
		"modules.conf":     "[modules]\nautoload=no\nload=" + strings.Join(strings.Fields(asteriskModules), ".so\nload=") + ".so",
		"logger.conf":      "[logfiles]\nconsole=notice,warning,error",
		"stasis.conf":      "",
		"rtp.conf":         "[general]\nrtpstart=30000\nrtpend=31000",
		"musiconhold.conf": "[default]\nmode=files\ndirectory=" + filepath.Join(dir, "music"),
		"music/tone.wav":   string(EncodeToneWAV(music, 8000, Timeout)),
		"pjsip.conf":       fmt.Sprintf("[udp]\ntype=transport\nprotocol=udp\nbind=%s\n%s", address, pjsip),
		"extensions.conf":  extensions,
	} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), []byte(text+"\n"), 0o600))
	}
	p := lab.StartProcess(t, nil, exec.Command(filepath.Join(root, "run"), "-f", "-n", "-vvv", "-C", filepath.Join(dir, "asterisk.conf")))
	p.AwaitOutput(t, "Asterisk Ready")
	return p
}
