package config

// connectorKey is the only key whose default depends on other keys.
const connectorKey = "recording.connector"

// deriveConnector returns the value that connectorKey has if it is omitted.
func deriveConnector(c Static) bool { return c.Recording.Enabled && checkConnector(c) == "" }

// checkConnector returns why the recording connector cannot work with these settings, or "".
func checkConnector(c Static) string {
	r, k := c.Recording, c.KMS
	isChild := r.ConnectorSocket == "" && r.ConnectorTokenFile == ""
	switch {
	case k.Domain == "":
		return "needs a KMS: set kms.domain"
	case isChild && k.RootsFile == "" && (k.Socket != "" || k.RelayTokenFile != ""):
		return "needs kms.roots_file to trust a KMS that is run separately"
	}
	return ""
}
