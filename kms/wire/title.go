package wire

const (
	maxEncryptedTitle = 4 << 10  // characters
	maxTicket         = 96 << 10 // characters; a ticket has the KMS's certificate chain
	maxServices       = 64
)

// EncryptedTitle is the title of a space, as the appliance stores it.
type EncryptedTitle struct {
	Key    URI
	Sender string // USER@DOMAIN
	Data   []byte
}

func (t *EncryptedTitle) append(w *writer) {
	w.begin("{")
	w.uri("keyUri", t.Key)
	w.member("sender", t.Sender)
	w.name("data")
	w.bytes(t.Data)
	w.end("}")
}

func (t *EncryptedTitle) parse(c *cursor) {
	c.object(func(name string) {
		switch name {
		case "keyUri":
			t.Key = c.uri(name, Keys)
		case "sender":
			t.Sender = c.text(name, maxSubject)
		case "data":
			t.Data = c.blob(name, maxEncryptedTitle)
		default:
			c.fail("title: unknown member")
		}
	})
	if c.ok() && (t.Key == URI{} || t.Sender == "" || len(t.Data) == 0) {
		c.fail("title: want keyUri, sender and data")
	}
}
