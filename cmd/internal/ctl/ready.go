package ctl

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
)

// Ready is the health check of a container, whose image has no HTTP client.
type Ready struct{}

// Run prints /readyz, and fails unless its status is 200.
func (Ready) Run(c *Client) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	body, err := client.Do(http.MethodGet, "/readyz", nil)
	if err != nil {
		return err
	}
	text := strings.TrimSpace(string(body))
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(strings.Split(text, "\n"))
	}
	_, err = io.WriteString(c.Stdout, text+"\n")
	return err
}
