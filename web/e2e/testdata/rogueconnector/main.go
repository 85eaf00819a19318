// Command rogueconnector runs test/lab/rogueconnector for certificates.test.mjs, and prints the
// chat messages that it can read. Its arguments are the fields of the Config, without TLS.
package main

import (
	"context"
	"fmt"
	"log"
	"os"

	"github.com/sotto-edge/sotto/test/lab/rogueconnector"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func main() {
	ctx, args := context.Background(), os.Args[1:]
	joined, _, err := rogueconnector.Join(ctx, rogueconnector.Config{URL: args[0], GatewayToken: args[1], Room: args[2], KeyFile: args[3], Certificate: args[4]})
	if err != nil {
		log.Fatal(err)
	}
	for event := range joined.Events() {
		if line, ok := event.(*wire.ChatLine); ok {
			fmt.Println(line.Text)
		}
	}
}
