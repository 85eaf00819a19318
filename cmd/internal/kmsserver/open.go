package kmsserver

import (
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/kms/access"
	"github.com/sotto-edge/sotto/kms/jointicket"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/known"
	"github.com/sotto-edge/sotto/kms/wire"
)

// newOpenResources takes nil members if the KMS follows no identity service.
func newOpenResources(keys *keyring.Keyring, members *access.Members, certs known.Config) keyring.OpenResources {
	open := keyring.OpenResources{Keyring: keys, DecryptTitle: decryptTitle}
	open.IssueTicket = func(resource, account, challenge string) ([]byte, error) {
		chain, signer, err := known.Certificate(certs)
		if err != nil {
			return nil, err
		}
		return jointicket.Issue(jointicket.Statement{Resource: resource, Account: account, Challenge: challenge}, chain, signer)
	}
	if members != nil {
		open.Guard = members.GuardJoin
	}
	return open
}

func decryptTitle(key wire.Key, encrypted wire.EncryptedTitle) (string, error) {
	var title envelope.Title
	in := envelope.Context{Purpose: envelope.ForTitle, Resource: key.Resource.String(), Key: key.URI.String(), Sender: encrypted.Sender}
	err := envelope.Open(key.Material.Expose(), in, encrypted.Data, &title)
	return title.Text, err
}
