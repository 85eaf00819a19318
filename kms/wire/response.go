package wire

// Response answers one request. It has what the operation returns, or a status from 400 and a reason.
type Response struct {
	ID     string
	Status int
	Reason string

	Session        *Session
	Key            *Key
	Keys           []Key
	Resource       *Resource
	Authorization  *Authorization
	Authorizations []Authorization
	Current        URI // after a removal: the new current key of the resource

	Withdrawn []URI // resources on which somebody is authorised no more
	Last      int   // number to ask for the next ones with

	ResourceIDs []ID // resources on which the user of a filter is authorized

	Consented bool // after a ping: the caller is a plaintext service whose type has consent
	Enforced  bool // with the index key: blocks that it does not authenticate must be refused

	Output string // of a command, as JSON text

	Certificate []byte // of a connector

	Changes    []MemberChange
	Sources    []Source
	MailDomain string // of a list of mail sources; empty if mail is turned off

	Title  string // of an open resource
	Ticket []byte // proves to the appliance that the caller has joined, or who moderates
}

// Refusal returns the response that refuses a request.
func Refusal(id string, e *Error) *Response {
	return &Response{ID: id, Status: e.Status, Reason: e.Reason}
}

// Err returns the refusal in a response, nil if it is none.
func (r *Response) Err() error {
	if r.Status < StatusBadRequest {
		return nil
	}
	return Refuse(r.Status, r.Reason)
}

// Wipe overwrites the keys in the response.
func (r *Response) Wipe() {
	if r.Key != nil {
		r.Key.Wipe()
	}
	for i := range r.Keys {
		r.Keys[i].Wipe()
	}
}

// AppendResponse appends the text of a response to dst, padded. The text holds keys: it is for the caller to overwrite. It returns
// an error, and nothing of the text, if that would be too long; of a resource with many users it has the first ones.
func AppendResponse(dst []byte, r *Response) ([]byte, error) {
	w := writer{dst}
	begin := len(dst)
	w.raw("{")
	w.name("status")
	w.integer(r.Status)
	w.member("reason", r.Reason)
	w.member("requestId", r.ID)
	if r.Session != nil {
		w.name("session")
		r.Session.append(&w)
	}
	if r.Key != nil {
		w.name("key")
		r.Key.append(&w)
	}
	if len(r.Keys) > 0 {
		w.name("keys")
		w.begin("[")
		for i := range r.Keys {
			r.Keys[i].append(&w)
		}
		w.end("]")
	}
	if r.Resource != nil {
		w.name("resource")
		if all := r.Resource.append(&w, begin+MaxText); !all || r.Resource.More {
			w.name("more")
			w.raw("true")
		}
	}
	if r.Authorization != nil {
		w.name("authorization")
		r.Authorization.append(&w)
	}
	if len(r.Authorizations) > 0 {
		w.name("authorizations")
		w.begin("[")
		for i := range r.Authorizations {
			r.Authorizations[i].append(&w)
		}
		w.end("]")
	}
	w.member("mailDomain", r.MailDomain)
	if len(r.Sources) > 0 {
		w.name("sources")
		w.begin("[")
		for i := range r.Sources {
			r.Sources[i].append(&w)
		}
		w.end("]")
	}
	if len(r.Changes) > 0 {
		w.name("changes")
		w.begin("[")
		for i := range r.Changes {
			r.Changes[i].append(&w)
		}
		w.end("]")
	}
	w.uri("currentKeyUri", r.Current)
	w.uris("resourceUris", r.Withdrawn)
	w.writeIDs("resourceIds", r.ResourceIDs)
	w.count("last", r.Last)
	w.member("output", r.Output)
	w.member("title", r.Title)
	if len(r.Ticket) > 0 {
		w.name("ticket")
		w.bytes(r.Ticket)
	}
	if len(r.Certificate) > 0 {
		w.name("certificate")
		w.bytes(r.Certificate)
	}
	if r.Enforced {
		w.name("enforced")
		w.raw("true")
	}
	if r.Consented {
		w.name("consented")
		w.raw("true")
	}
	w.raw("}")
	out := w.pad(begin)
	if len(out)-begin > MaxText {
		clear(out[begin:])
		return out[:begin], Refuse(StatusInternal, "the response is too large; request fewer items at a time")
	}
	return out, nil
}

// ParseResponse reads a response. Members that it does not know are passed over: a later KMS may say more. The text holds keys: it
// is for the caller to overwrite.
func ParseResponse(text []byte) (*Response, error) {
	r := &Response{}
	if len(text) > MaxText {
		return nil, Refuse(StatusBadRequest, "the message is too large")
	}
	c, more := cursor{b: text}, false
	c.object(func(name string) {
		switch name {
		case "status":
			r.Status = c.status()
		case "reason":
			r.Reason = c.text(name, MaxReason)
		case "requestId":
			r.ID = c.requestID()
		case "session":
			r.Session = &Session{}
			c.session(r.Session)
		case "key":
			r.Key = &Key{}
			c.key(r.Key)
		case "keys":
			c.array(name, MaxKeys, func() {
				r.Keys = append(r.Keys, Key{})
				c.key(&r.Keys[len(r.Keys)-1]) // in its place: keys are not copied
			})
		case "resource":
			r.Resource = &Resource{}
			c.resource(r.Resource)
		case "more":
			more = c.boolean(name)
		case "authorization":
			r.Authorization = &Authorization{}
			c.authorization(r.Authorization)
		case "authorizations":
			r.Authorizations = c.authorizations(name)
		case "mailDomain":
			r.MailDomain = c.text(name, MaxName)
		case "sources":
			r.Sources = list(&c, name, MaxKeys, func() (s Source) {
				s.parseResponse(&c)
				return s
			})
		case "changes":
			r.Changes = list(&c, name, MaxChanges, func() (m MemberChange) {
				m.parse(&c)
				return m
			})
		case "currentKeyUri":
			r.Current = c.uri(name, Keys)
		case "resourceUris":
			r.Withdrawn = c.uris(name, MaxWithdrawn, Resources)
		case "resourceIds":
			r.ResourceIDs = parseIDs(name, &c)
		case "enforced":
			r.Enforced = c.boolean(name)
		case "consented":
			r.Consented = c.boolean(name)
		case "title":
			r.Title = c.text(name, MaxText)
		case "ticket":
			r.Ticket = c.blob(name, maxTicket)
		case "output":
			r.Output = c.text(name, MaxText)
		case "certificate":
			r.Certificate = c.blob(name, maxCert)
		case "last":
			r.Last = c.integer(name, maxNumber)
		default:
			c.skip(0)
		}
	})
	c.end()
	if r.Resource != nil {
		r.Resource.More = more // it stands beside the resource
	}
	if c.ok() && r.Status == 0 {
		c.fail("status is missing")
	}
	if !c.ok() {
		r.Wipe()
		return nil, c.err
	}
	return r, nil
}
