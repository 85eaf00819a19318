package signaling

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// checkpointFields decides for every field that is reachable from a room whether a checkpoint
// carries it. The names before the bar are carried or rebuilt, and TestRandomHistory compares them
// across a move. Those after it belong to one node: locks, timers, connections and rate limiters.
var checkpointFields = map[string]string{
	"signaling.room": "id members seated owners closed speakers recording metadata attendance names admission lobby chat reactions rules breakouts broadcast encryption starter stage vacancy applicationCalls" +
		" | svc log users meeting output gate departed mu lingers batch hasEntries calls",
	"signaling.Session": "id participant client resume direct broadcast since media principal name breakoutID captions rules seated ended remote events replies resumeID batching transientReactions tokens" +
		" | svc room limiter roomEventLimiter turn gone link expiry absence isEnding isSentBack backlog", // expiry: see TestResumeWindowAfterTakeover
	"signaling.sessionBatching":      "declared | pending entry",
	"signaling.sessionCaptions":      "languages reads | sess",
	"signaling.mediaSession":         "dataAllowed tracks data offer offerSeq answered stream video standing | session room changing endpoint unconnected",
	"signaling.standingSubscription": "terms pending all | running renewals",
	"signaling.standingTerms":        "Audio Video HasView Width Height |",
	"signaling.Stream":               "id state | room ice endpoint close done", // ice is used only for the first response
	"signaling.eventLog":             "last kept bytes events step stepSeq | own ownBytes",
	"signaling.replyCache":           "frames order bytes forgotten |",
	"signaling.replied":              "id after |",
	"signaling.Principal":            "Room Role Name ID Account Domain Metadata admitted pass telephone application credential resumption decodesAV1 wrapsV2 lacksViewerCaptions callMember resumesRecording | rejoined presentedSerial",
	"signaling.callResumption":       "supported | predecessor replacing",
	"signaling.callerVideo":          "report |",
	"wire.CallerVideo":               "Codecs MaxPixels MaxBitrate Problem |",
	"signaling.telephone":            "is sponsor admission |",
	"signaling.Pass":                 "Room Role Holder ID | credential",
	"signaling.Door":                 "Door Barred Rules |",
	"signaling.roomRules":            "unstored | room announced",
	"signaling.sessionRules":         "invitation held announced |",
	"signaling.unmuteInvitation":     "UntilMs IsAccepted CaptionsUntilMs |",
	"signaling.ruleStatus":           "own isQuiet |",
	"rules.Change":                   "Lift Impose |",
	"signaling.roomAdmission":        "policy loaded guard access owner merge successions | room updating removals rejoins sweeper wasScreening", // removals is derived from policy
	"signaling.roomSuccessions":      "lastSerial | room",
	"signaling.sessionTokens":        "oldest unacknowledged |",
	"signaling.sentToken":            "Serial Seq |",
	"signaling.applicationCalls":     "list vacancy | room dials",
	"signaling.callVacancy":          "UntilMs Serial |",
	"calllist.Call":                  "Key ID Kind State Grant CreatedMs AtMs Number Subject Name Metadata Digest Host HostCall Ticket Knock IsAdmitted IsPlaintext HasHungUp UntilMs Reason Cause |",
	"signaling.roomStage":            "guests | room",
	"signaling.stageGuest":           "Admission Secret Question Viewer Inviter Terms Nonce HasJoined UntilMs ViewerAdmission |",
	"signaling.invitationTerms":      "Link LockMs RemovalMs |",
	"signaling.roomVacancy":          "state | room applying timer holdsRecording",
	"signaling.vacancyState":         "UntilMs Serial Position Emptied Last Before Recording |",
	"signaling.roomMerge":            "cutOffRegion cutOffAtMs | room found enforced",
	"signaling.recordingStarter":     "principal | room removed",
	"credential.Admission":           "Person User AtMs Region CutOff |",
	"signaling.ownerRules":           "ownership | room readAt revision",
	"signaling.ownership":            "account space | members closure canceled", // read again at once
	"signaling.roomAccess":           "accessRecord loaded knocks | room timer revision",
	"signaling.accessRecord":         "links meeting |",
	"signaling.meetingRecord":        "firstEpoch lastEpoch phase endsAtMs | prevails",
	"credential.Credential":          "Lineages Links Meeting Subject HostToken Admission |",
	"token.Lineage":                  "Account Device Grant IssuedAt Binding |",
	"credential.Meeting":             "Epoch Durable Locked |",
	"signaling.roomGuard":            "origin allowed approvals | room loaded restored organization",
	"signaling.roomOrigin":           "guarded organization application telephones |",
	"apptoken.Session":               "Application TokenID Subject Permissions IssuedAtMs IsSingle Call |",
	"wire.Permissions":               "Publish Subscribe Chat ReadChat Data React Draw Poll Dial |",
	"wire.Guard":                     "Publishers Viewers |",
	"signaling.roomLobby":            "queue decisions | room links admitted timer",
	"signaling.roomChat":             "log polls history | room archivers whiteboards",
	"signaling.roomPolls":            "set | room",
	"signaling.roomReactions":        "board | room",
	"signaling.roomBreakouts":        "set | room timer timerID",
	"signaling.roomBroadcast":        "state audience reportedViewers | room link captioner",
	"signaling.audience":             "viewers questions | session refresh quit done revoked languages announcedClosure renewedAtMs",
	"signaling.viewer":               "id stream ended credential reads asker | gone audience subscriptions endpoint source connected feed", // the SFU has the subscriptions
	"signaling.roomEncryption":       "group capable connector | room updating timer changed percResource unrecorded fallback",              // a PERC meeting does not move; fallback: see TestFallbackSurvivesTakeover
	"signaling.roomConnector":        "ConnectorAssignment recording failed proof awaitsUntilMs | room openedFor session events dismissed dismiss reattaching successor outage",
	"signaling.connectorProof":       "kept text |",
	"signaling.ConnectorAssignment":  "Room Participant Sponsor |",

	"sfu.Offer":   "Number Sections | ICE Fingerprint SetupActive Unbundled Tagged", // applyAnswer needs only the tracks
	"sfu.Section": "Track | MID Kind Direction Source Codecs Extensions RIDs SSRC RTXSSRC FECSSRC CNAME StreamID Rejected Data Protocol",

	"signaling.audienceQuestions": "allowed hosts store | room limiter published",
	"question.Asker":              "Since AskedAt |",
	"signaling.questionHost":      "QuestionHost Seed Notified |",
	"wire.QuestionHost":           "Participant Key Announcement Statement |",
	"question.Question":           "ID Viewer Source Sealed Keys Published |",

	"signaling.roomAttendance":   "list totals | room",
	"signaling.attendanceTotals": "Meeting PeakViewers Dropped |",
	"attendance.List":            "records index revision |",
	"attendance.Record":          "Person JoinedAs JoinedAtMs LeftAtMs SinceMs DurationMs Revision sessions |",
	"attendance.Person":          "ID Name Domain Subject IsHost IsTelephone |",

	"lobby.Queue":      "entries | shares",                                                  // counted again from the entries
	"lobby.Entry":      "Knocker Account Source Resume Role Holder PassID | Hosted LastSeq", // the last two are per connection
	"lobby.Decisions":  "list |",
	"lobby.Decision":   "Knock Resume Holder State Pass Sponsor Expires |",
	"chat.Log":         "messages textBytes lastID truncated |",
	"chat.Message":     "ChatLine Author Breakout |",
	"poll.Poll":        "Entry ID Name Breakout Ended Votes |",
	"poll.Entry":       "Author Text Sealed |",
	"reaction.Board":   "signals lastRaisedAt |",
	"reaction.Signals": "HandRaisedAt Spotlight |",
	"breakout.Set":     "rooms lastID assigned endsAt |",
	"broadcast.State":  "blocked speaker video | invalidated", // all subscriptions are made again
	"group.Group":      "roster policy causes Link Tree commits transition | out reserved",
	"group.Policy":     "Level ZeroTrust |",
	"group.roster":     "members | positions",
	"group.member":     "id keyPackage hasLeaf keyed connected stalled demerits refusals resets addAt ackedStep sponsor holdsLink wrapsV2 batches telephone | departing predecessor",
	"group.cause":      "key FallbackCause |",
	"group.sequencer": "paused epoch epochAt committer receivers rejections staleLeaves tasks lastTask orderedAt taskDeadline nextAddAt regroupUntil" +
		" | onlyRemovedRecorder roster link tree out batchesLeaves nextFillAt",
	"group.Tree":       "shape savings costs | commits",
	"group.shape":      "leaves parents |",
	"group.task":       "E2EETask commit welcome chatKeys | viewerKey linkSecret", // only the last part has those
	"group.ViewerLink": "id leaf keys | group holdUntil",
	"group.ViewerKey":  "Epoch Wrapped |",
	"group.transition": "step phase epoch fallback deadline settled cleanAt |",

	"wire.Body":           "text |",
	"wire.Track":          "ID Source Kind Codec Muted Simulcast Live Encrypted |",
	"wire.RecordingState": "Active Since By Ended |",
	"wire.Door":           "Lobby Locked Colleagues History Space | AfterRemoval AfterStage LockedEarlier",
	"wire.Knocker":        "Knock Name Since Telephone Unencrypted Connector Domain Colleague Subject Metadata | Authenticated", // derived from Knock
	"wire.ChatLine":       "ID From Name Text At Edited Everywhere Sealed Archivable User | Own",
	"wire.Breakout":       "ID Name | Members", // never stored
	"wire.FallbackCause":  "Kind Name |",
	"wire.E2EETask":       "Task Epoch Create Remove Keep Add Link | OmitChatKeys", // set when the task is sent
	"wire.E2EEAdd":        "Participant KeyPackage |",
}

func carriedFields(t reflect.Type) (carried, local []string) {
	before, after, _ := strings.Cut(checkpointFields[t.String()], "|")
	return strings.Fields(before), strings.Fields(after)
}

func isLeafStruct(t reflect.Type) bool {
	return t.String() == "time.Time" || t.String() == "netip.Prefix" || t.String() == "atomic.Bool"
}

func TestEveryFieldHasACheckpointDecision(t *testing.T) {
	seen := map[string]bool{}
	var visit func(reflect.Type)
	visit = func(typ reflect.Type) {
		switch typ.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			visit(typ.Elem())
		case reflect.Struct:
			if isLeafStruct(typ) || seen[typ.String()] {
				return
			}
			seen[typ.String()] = true
			carried, local := carriedFields(typ)
			for f := range typ.Fields() {
				if slices.Contains(carried, f.Name) {
					visit(f.Type)
				} else if !slices.Contains(local, f.Name) {
					t.Errorf("%s.%s: add it to the checkpoint (see roomFields) or not, and say which in checkpointFields", typ, f.Name)
				}
			}
			for _, name := range slices.Concat(carried, local) {
				if _, ok := typ.FieldByName(name); !ok {
					t.Errorf("checkpointFields lists %s.%s, which does not exist", typ, name)
				}
			}
		}
	}
	visit(reflect.TypeFor[room]())
	for name := range checkpointFields {
		if !seen[name] {
			t.Errorf("checkpointFields lists %s, which no room has", name)
		}
	}
}

// extendedFields are the deadlines that a takeover postpones by groupExtension.
var extendedFields = []string{".orderedAt", ".taskDeadline", ".transition.deadline"}

// dumpRoom lists the carried fields of a room, one per line. It adds the extension to the deadlines
// of the MLS group.
func dumpRoom(r *room, extension time.Duration) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var lines []string
	var dump func(string, reflect.Value)
	dump = func(path string, v reflect.Value) {
		switch kind := v.Kind(); {
		case kind == reflect.Pointer && v.IsNil():
		case v.Type() == reflect.TypeFor[*Session]() && !strings.HasPrefix(path, ".seated"):
			dump(path, v.Elem().FieldByName("id"))
		case kind == reflect.Pointer:
			dump(path, v.Elem())
		case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8:
			lines = append(lines, path+" "+string(v.Bytes()))
		case kind == reflect.Slice:
			for i := range v.Len() {
				dump(fmt.Sprintf("%s[%d]", path, i), v.Index(i))
			}
		case kind == reflect.Map:
			for key, value := range v.Seq2() {
				copied := reflect.New(value.Type()).Elem()
				copied.Set(value)
				dump(fmt.Sprintf("%s[%v]", path, key), copied)
			}
		case v.Type() == reflect.TypeFor[time.Time]():
			at := v.Interface().(time.Time)
			if !at.IsZero() && slices.ContainsFunc(extendedFields, func(f string) bool { return strings.HasSuffix(path, f) }) {
				at = at.Add(extension)
			}
			lines = append(lines, path+" "+at.UTC().Format(time.RFC3339Nano))
		case kind == reflect.Struct && !isLeafStruct(v.Type()):
			carried, _ := carriedFields(v.Type())
			for _, name := range carried {
				f := v.FieldByName(name)
				dump(path+"."+name, reflect.NewAt(f.Type(), f.Addr().UnsafePointer()).Elem())
			}
		default:
			lines = append(lines, fmt.Sprintf("%s %v", path, v))
		}
	}
	dump("", reflect.ValueOf(r))
	slices.Sort(lines)
	return lines
}
