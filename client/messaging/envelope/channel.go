package envelope

// Purposes of the ciphertexts of a request channel.
const (
	ForRequest  = "request"
	ForResponse = "response"
)

// ChannelContext returns the context of a request to a plaintext service, or of its response.
func ChannelContext(purpose, resource, key, account, service, id string) Context {
	return Context{Purpose: purpose, Resource: resource, Key: key, Sender: account, Message: service + "/" + id}
}
