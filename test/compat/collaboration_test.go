package compat

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// freeInboundAddress is a placeholder that startInstallation replaces.
const freeInboundAddress = "{inbound}"

const mailDomain = "spaces.example.org"

// writeApplications lists the bot of writeAdministration in the catalog, and has an application name a room.
func writeApplications(t *testing.T, s *server) string {
	bot := s.ctl(t, "bots", "list")["bots"].([]any)[0].(map[string]any)["id"].(string)
	s.operate(t, "ctl", "catalog", "set", bot, "--description", "Answers questions", "--listed")
	return s.runClient(t, "write-applications", strings.TrimSpace(s.operate(t, "ctl", "application-keys", "create", "clinic")))
}

// writeTeamSpace creates a space that follows a group, with a retention period, a whiteboard, a
// scheduled meeting, an incoming webhook and a mail address.
func writeTeamSpace(t *testing.T, s *server) string {
	const moderator, member = "grace@example.org", "heidi@example.org"
	for _, email := range []string{moderator, member} {
		s.runClient(t, "sign-up", email, s.invite(t, email, "member"))
	}
	for _, args := range []string{
		"groups create Sales", "groups add Sales " + member, "features set whiteboard=on",
		"messaging settings set space-retention minDays=7 maxDays=36500",
	} {
		s.operate(t, append([]string{"ctl"}, strings.Fields(args)...)...)
	}
	for _, args := range []string{"settings set mail domain=" + mailDomain, "consent mail on"} {
		for _, officer := range s.appointOfficers(t) {
			s.operateAs(t, officer, append([]string{"kms"}, strings.Fields(args)...)...)
		}
	}
	return s.runClient(t, "write-team-space", moderator, member, "Sales")
}

func checkTeamSpace(t *testing.T, s *server, record string) {
	if settings := s.operate(t, "kms", "settings", "list"); !strings.Contains(settings, mailDomain) {
		t.Errorf("the KMS has lost the settings of the mail service:\n%s", settings)
	}
	s.runClient(t, "check-team-space", record, s.inbound)
}

// writeLibrary records two meetings for an account, through the connector of writeRecording and without it.
func writeLibrary(t *testing.T, s *server) string {
	suite.RequireTool(t, "ffmpeg")
	const author, owner = "ivan@example.org", "judy@example.org"
	for _, email := range []string{author, owner} {
		s.runClient(t, "sign-up", email, s.invite(t, email, "member"))
	}
	return s.runClient(t, "write-library", author, owner)
}

// writeConversation creates a hidden direct space, and a reaction of the kind that follows the first 100.
func writeConversation(t *testing.T, s *server) string {
	const author, reader = "quentin@example.org", "rita@example.org"
	for _, email := range []string{author, reader} {
		s.runClient(t, "sign-up", email, s.invite(t, email, "member"))
	}
	record := s.runClient(t, "write-conversation", author, reader)
	// A message with this version counts as full.
	updateRows(t, filepath.Join(s.DataDir, "core.db"),
		"UPDATE msg_message SET reactions_version = version WHERE space = '"+decodeJSON[struct{ Space string }](t, record).Space+"'")
	s.runClient(t, "react", record)
	updateRows(t, filepath.Join(s.DataDir, "core.db"), "UPDATE msg_reaction SET sender = sender") // fails without a row
	return record
}
