package wire

// SignInStep is the result of one step of a sign-in. Exactly one of Session and SecondFactor is set.
type SignInStep struct {
	Session       *Session          `json:"session,omitempty" doc:"Set when the sign-in is complete."`
	SecondFactor  *SecondFactorStep `json:"secondFactor,omitempty" doc:"Set when the sign-in continues with a second factor."`
	RecoveryCodes []string          `json:"recoveryCodes,omitempty" doc:"Set with the session if this sign-in enrolled the first factor. Shown only once."`
}

// SecondFactorStep asks for a second factor.
type SecondFactorStep struct {
	Flow    string   `json:"flow" doc:"ID of the sign-in flow. It is valid for ten minutes, with the same device key."`
	Enroll  bool     `json:"enroll" doc:"The policy requires a second factor and the account has none, so the user must enroll one."`
	Methods []string `json:"methods" nullable:"false" enum:"totp,passkey,recovery" doc:"Methods that the user can verify or enroll."`
}

// CodeFlowExpired is the error code for a sign-in flow that is unknown, finished or expired.
const CodeFlowExpired = "flow_expired"
