package envelope

// Purposes of the ciphertexts under an agenda key; see package agendakey.
const (
	ForAgenda             = "agenda" // Context.Message is the room ID
	ForCalendarConnection = "calendar-connection"
	ForCalendarReport     = "calendar-report"
)

// Agenda is the plaintext of a meeting's title and agenda.
type Agenda struct {
	Title  string `json:"title"`
	Agenda string `json:"agenda,omitempty"`
}
