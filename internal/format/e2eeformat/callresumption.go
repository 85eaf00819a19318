package e2eeformat

// Features that a client declares in join, but not in its credential.
const (
	// FeatureCallKey means that a telephone has the same signature key in all sessions of its call.
	FeatureCallKey = "call-key"
	// FeatureCallResumption means that the client adds such a telephone again without asking its user.
	FeatureCallResumption = "call-resumption"
)
