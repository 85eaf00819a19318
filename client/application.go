package client

import "github.com/sotto-edge/sotto/client/backend"

// Application is [backend.Application]. A program that joins no meeting imports that package, which
// needs no WebRTC stack.
type Application = backend.Application
