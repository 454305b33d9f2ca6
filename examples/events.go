// SPDX-License-Identifier: MIT
// Prints the cluster's events as lines of JSON, and continues after an interruption without a gap:
//
//	go run events.go 'http://localhost:12587/api/v1/events?initial=1&filter=group.*'
package main

import (
	"bufio"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

func main() {
	for last := ""; ; time.Sleep(time.Second) {
		request, err := http.NewRequest("GET", os.Args[1], nil)
		if err != nil {
			log.Fatal(err)
		}
		request.Header.Set("Last-Event-ID", last)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			continue
		} else if response.StatusCode/100 == 4 { // 410: the position is gone
			log.Fatal("refused: ", response.Status)
		}
		lines, fields := bufio.NewReader(response.Body), map[string]string{"id": last}
		for line, err := lines.ReadString('\n'); err == nil; line, err = lines.ReadString('\n') {
			if name, value, found := strings.Cut(line[:len(line)-1], ": "); found {
				fields[name] = value
				continue
			} else if fields["event"] == "" && fields["data"] != "" {
				fmt.Println(fields["data"])
			}
			last, fields = fields["id"], map[string]string{"id": fields["id"]}
		}
		response.Body.Close()
	}
}
