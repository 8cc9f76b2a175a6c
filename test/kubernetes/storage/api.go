package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// An api is a small client of the Kubernetes API. It takes the place of
// client-go, which takes minutes to compile.
type api struct {
	server string
	client *http.Client
}

// errOutdated means that an object is gone, or that it exists already.
var errOutdated = errors.New("the listed objects are outdated")

// newAPI signs in as the administrator, whose key is in the folder keys.
func newAPI(server, keys string) (*api, error) {
	pair, err := tls.LoadX509KeyPair(filepath.Join(keys, "admin.crt"), filepath.Join(keys, "admin.key"))
	if err != nil {
		return nil, err
	}
	authority, err := os.ReadFile(filepath.Join(keys, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	config := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: roots}
	return &api{server, &http.Client{Transport: &http.Transport{TLSClientConfig: config}}}, nil
}

// call sends body, if there is one, and returns the answer. A PATCH is a merge patch.
func (a *api) call(method, path string, body any) ([]byte, error) {
	var contents []byte
	if body != nil {
		var err error
		if contents, err = json.Marshal(body); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequest(method, a.server+path, bytes.NewReader(contents))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	if method == http.MethodPatch {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := a.client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	switch status := response.StatusCode; {
	case status == http.StatusNotFound, status == http.StatusConflict:
		return nil, errOutdated
	case status >= 300:
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, answer)
	}
	return answer, err
}

func list[T any](a *api, path string) ([]T, error) {
	answer, err := a.call(http.MethodGet, path, nil)
	if err != nil {
		return nil, err
	}
	var all struct{ Items []T }
	err = json.Unmarshal(answer, &all)
	return all.Items, err
}

// watch calls changed for each object at path and for each later change. It never returns.
func (a *api) watch(path string, changed func()) {
	for ; ; time.Sleep(time.Second) {
		response, err := a.client.Get(a.server + path + "?watch=1")
		if err != nil {
			continue
		}
		for events := bufio.NewReader(response.Body); ; changed() {
			if _, err := events.ReadBytes('\n'); err != nil {
				break
			}
		}
		_ = response.Body.Close()
	}
}
