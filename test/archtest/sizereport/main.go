// Command sizereport prints the largest types, files and packages below the working directory.
// `make lint` runs it. No size makes it fail.
package main

import (
	"fmt"
	"log"
	"os"

	"github.com/sotto-edge/sotto/test/archtest"
)

const listed = 5

func main() {
	files, err := archtest.Load(os.DirFS("."))
	if err != nil {
		log.Fatal(err)
	}
	sizes := archtest.MeasureSizes(files)
	printLargest("Types with the most methods", sizes.Methods)
	printLargest("Types with the most fields", sizes.Fields)
	printLargest("Files with the most lines", sizes.FileLines)
	printLargest("Packages with the most lines", sizes.PackageLines)
}

func printLargest(heading string, sizes []archtest.Size) {
	fmt.Println(heading)
	for _, size := range sizes[:min(listed, len(sizes))] {
		fmt.Printf("%7d  %s\n", size.Count, size.Name)
	}
}
