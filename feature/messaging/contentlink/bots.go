package contentlink

// ListDirectSpaces returns the IDs of an account's direct spaces.
const ListDirectSpaces Procedure[string, []string] = "direct-spaces"

var selectDirectSpaces = Domain.Query(`SELECT s.id FROM msg_member m JOIN msg_space s ON s.id = m.space WHERE m.account = ? AND s.pair IS NOT NULL`)

// ClientTunnel carries HTTP/1.1 to the routes of clients, so that the API gateway can act as one.
const ClientTunnel = "client"

// FetchURL returns the URL of the appliance that DPoP proofs must name in ClientTunnel.
const FetchURL Procedure[struct{}, string] = "url"
