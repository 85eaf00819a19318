package wire

// SelectEditable returns the members from which the ETag derives.
func (u User) SelectEditable() any { return []any{u.Person, u.State} }

// SelectEditable returns the members from which the ETag derives.
func (o Organisation) SelectEditable() any {
	return []any{o.Name, append([]string{}, o.MailDomains...)}
}

// SelectEditable returns the members from which the ETag derives.
func (f Features) SelectEditable() any { return f.Switches }

// SelectEditable returns the members from which the ETag derives.
func (p Provider) SelectEditable() any { return p.Settings }

// SelectEditable returns the members from which the ETag derives.
func (d DirectoryConnection) SelectEditable() any { return d.DirectorySettings }

// SelectEditable returns the members from which the ETag derives.
func (c OAuthClient) SelectEditable() any { return []any{c.Name, c.Scopes, c.RedirectURIs} }
