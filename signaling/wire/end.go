package wire

// EndMeeting ends the meeting for all participants. The room stays open for later meetings. Hosts
// only.
type EndMeeting struct{}

// EndMeetingOK confirms the request. The removed event follows.
type EndMeetingOK struct{}

// Kind implements Request.
func (*EndMeeting) Kind() string { return "end" }

// Kind implements Reply.
func (*EndMeetingOK) Kind() string { return "end.ok" }

func (*EndMeetingOK) reply() {}
