// SPDX-License-Identifier: MIT
// Keeps a file equal to the cluster: it has a line "GROUP NODE" for each selected group that runs.
//
//	go run reconcile.go 'http://localhost:12587/api/v1/objects?object=group/web-*&wait=60' FILE
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

type state struct {
	Objects []struct{ Object, Name, State, Owner string }
}

func writeOwners(file string, s state) error {
	var lines []byte
	for _, o := range s.Objects {
		if o.Object == "group" && o.State == "Online" {
			lines = fmt.Appendln(lines, o.Name, o.Owner)
		}
	}
	if err := os.WriteFile(file+".new", lines, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// The timeout must be longer than the address's wait.
var client = http.Client{Timeout: 90 * time.Second}

// reconcile waits for objects that differ from those of the tag, handles them, and returns their tag.
func reconcile(address, file, tag string) (string, error) {
	request, err := http.NewRequest("GET", address, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("If-None-Match", tag)
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusNotModified {
		return tag, nil
	} else if response.StatusCode != http.StatusOK { // 503 while the node's states are stale
		why, _ := io.ReadAll(response.Body)
		return "", fmt.Errorf("%s: %s", response.Status, why)
	}
	var s state
	if err := json.NewDecoder(response.Body).Decode(&s); err != nil {
		return "", err
	}
	return response.Header.Get("ETag"), writeOwners(file, s)
}

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: reconcile ADDRESS FILE")
	}
	for tag := ""; ; {
		var err error
		if tag, err = reconcile(os.Args[1], os.Args[2], tag); err != nil {
			log.Print(err)
			tag = "" // the work may be half done, so the next request takes any state
			time.Sleep(time.Second)
		}
	}
}
