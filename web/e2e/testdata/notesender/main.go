// Notesender joins a meeting on a test server, sends numbered data messages and closes at once.
//
//	notesender URL ROOM TOPIC COUNT
package main

import (
	"context"
	"crypto/tls"
	"log"
	"os"
	"strconv"

	"github.com/sotto-edge/sotto/client"
)

func main() {
	ctx := context.Background()
	count, err := strconv.Atoi(os.Args[4])
	check(err)
	c, err := client.Join(ctx, client.Config{
		URL: os.Args[1], Room: os.Args[2], Name: "Go", Data: true, E2EE: client.E2EEPreferred,
		TLS: &tls.Config{InsecureSkipVerify: true},
	})
	check(err)
	for i := range count {
		check(client.EncryptionOf(c).Send(ctx, client.Message{Topic: os.Args[3], Payload: []byte(strconv.Itoa(i))}))
	}
	check(c.Close())
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
