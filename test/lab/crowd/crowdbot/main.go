// Command crowdbot gives browser tests a crowd. Its arguments are the server's URL and the room. It
// reads the commands "grow COUNT", "leave INDEX" and "yield INDEX", and prints a line when the group
// has settled after each.
package main

import (
	"cmp"
	"context"
	"fmt"
	"log"
	"os"

	"github.com/sotto-edge/sotto/test/lab/crowd"
)

func main() {
	c := crowd.New(context.Background(), crowd.Config{URL: os.Args[1], Room: os.Args[2], Padding: crowd.ProofBytes})
	for {
		var command string
		var n int
		_, err := fmt.Scan(&command, &n)
		switch {
		case err != nil:
			return
		case command == "grow":
			err = c.Grow(n)
		case command == "yield":
			err = c.YieldRemoval(c.Members[n])
		default:
			err = c.Members[n].Leave()
		}
		if err := cmp.Or(err, c.Settle()); err != nil {
			log.Fatal(err)
		}
		fmt.Println("settled")
	}
}
