package link

// DisableSharedLinks makes an endpoint behave as a release without shared links.
func DisableSharedLinks(e *Endpoint) { e.listeners[sharedProtocol].Close() }
