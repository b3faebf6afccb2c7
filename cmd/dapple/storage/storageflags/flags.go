// Package storageflags has the flags with which commands authenticate to storage.
package storageflags

import (
	"errors"
	"net/http"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Flags say how a command authenticates to storage, and which servers it trusts. Commands embed them
// with the prefix "storage-".
type Flags struct {
	CA        string `name:"ca" help:"File or folder with the authorities that sign the storage's certificates; those of the system by default." placeholder:"FILE"`
	Cert      string `help:"Client certificate for storage, or a grid proxy." placeholder:"FILE"`
	Key       string `help:"Key of the client certificate; in the same file by default." placeholder:"FILE"`
	TokenFile string `help:"File with a bearer token for storage. It is read again when it changes." placeholder:"FILE"`
	Tokens    string `name:"token-folder" help:"Folder with one token file per storage host, named after the host, such as dcache.example.org." placeholder:"FOLDER"`
	Passwords string `name:"password-folder" help:"Folder with one USER:PASSWORD file per WebDAV server, named after the server, such as nas.example.org or nas.example.org:8443." placeholder:"FOLDER"`

	Hosts         []string `help:"Storage servers that may be used, or domains such as .example.org; all by default." placeholder:"HOST"`
	TokenHosts    []string `help:"Hosts, or domains such as .example.org, that may receive the bearer token after a redirect." placeholder:"HOST"`
	TokenOverHTTP bool     `name:"token-over-http" help:"Send tokens and passwords over http:// too, where others can read them."`
}

// SecretReader reads a secret, such as a token or a password, from a file. Callers pass cli.ReadSecret, which this
// package cannot import, because package cli imports this one.
type SecretReader func(file string) (string, error)

// Open reads the files that the flags name, and returns the access settings for storage servers.
func (f *Flags) Open(readSecret SecretReader) (web storage.WebAccess, err error) {
	transport, err := f.openTransport()
	if err != nil {
		return web, err
	}
	tokens, err := openStorageTokens(f.TokenFile, f.Tokens, readSecret)
	if err != nil {
		return web, err
	}
	web = storage.WebAccess{HTTP: &http.Client{Transport: transport}, Token: tokens.tokenOf, TokenHosts: f.TokenHosts, PlainToken: f.TokenOverHTTP}
	web.Password, err = openStoragePasswords(f.Passwords, readSecret)
	return web, err
}

func (f *Flags) openTransport() (http.RoundTripper, error) {
	config, loader, err := certfiles.OpenClient("storage-", f.CA, f.Cert, f.Key)
	if err != nil {
		return nil, err
	}

	transport := storage.NewTransport()
	transport.TLSClientConfig = config
	if loader == nil {
		return transport, nil
	}
	return loader.Transport(transport), nil
}

// OpenForUser returns the access settings for storage servers, like Open, for a command that uses a person's own
// bearer token. The token would be sent to any server that the catalogue names, so OpenForUser refuses a token
// file unless Hosts lists the allowed servers.
func (f *Flags) OpenForUser(readSecret SecretReader) (storage.WebAccess, error) {
	if f.TokenFile != "" && len(f.Hosts) == 0 {
		return storage.WebAccess{}, errors.New("--storage-token-file would go to every server that the catalogue names: " +
			"name the servers that may see it with --storage-hosts")
	}
	return f.Open(readSecret)
}
