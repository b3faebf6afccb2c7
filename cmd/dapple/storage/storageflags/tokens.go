package storageflags

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// storageTokens reads bearer tokens from files. It rereads the files, because grid tokens last only
// some hours. It is safe for concurrent use.
type storageTokens struct {
	file   string // token file for hosts without a file of their own, or ""
	folder string // folder with one token file per host, or ""
	secret SecretReader

	mu    sync.Mutex
	cache map[string]cachedToken // by host
}

type cachedToken struct {
	token string
	err   error // why the host's token file could not be read
	at    time.Time
}

// tokenCacheTime is the time for which a token is cached before its file is read again.
const tokenCacheTime = 10 * time.Second

// openStorageTokens returns the tokens in file and folder. It fails if one of these files is empty
// or cannot be read.
func openStorageTokens(file, folder string, secret SecretReader) (*storageTokens, error) {
	tokens := &storageTokens{file: file, folder: folder, secret: secret, cache: map[string]cachedToken{}}
	if file != "" {
		if _, err := secret(file); err != nil {
			return nil, fmt.Errorf("--storage-token-file: %w", err)
		}
	}
	if err := tokens.readFolder(); err != nil {
		return nil, fmt.Errorf("--storage-token-folder: %w", err)
	}
	return tokens, nil
}

// readFolder caches the tokens of all files in the folder. It does nothing if no folder is set.
func (s *storageTokens) readFolder() error {
	if s.folder == "" {
		return nil
	}
	files, err := os.ReadDir(s.folder)
	for _, f := range files {
		if f.IsDir() || strings.HasPrefix(f.Name(), ".") { // no host has such a name
			continue
		}
		token, unread := s.secret(filepath.Join(s.folder, f.Name()))
		err = errors.Join(err, unread)
		s.cache[f.Name()] = cachedToken{token: token, at: time.Now()}
	}
	return err
}

// tokenOf returns the token of a host that has its own file, and otherwise "". For the host "" it
// returns the default token. If a file cannot be read, tokenOf returns the last token read from it.
// If there is none it fails, so that the host does not get the default token.
func (s *storageTokens) tokenOf(host string) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.cache[host]
	if time.Since(known.at) < tokenCacheTime {
		return known.token, known.err
	}
	if name := s.fileOf(host); name != "" {
		token, err := s.secret(name)
		if host != "" && errors.Is(err, fs.ErrNotExist) {
			err = nil // the host has no token file of its own
		}
		if token != "" || known.token == "" {
			known.token, known.err = token, err
		}
	}
	known.at = time.Now()
	s.cache[host] = known
	return known.token, known.err
}

func (s *storageTokens) fileOf(host string) string {
	if host == "" {
		return s.file
	}
	if s.folder == "" || strings.HasPrefix(host, ".") || host != filepath.Base(host) || !filepath.IsLocal(host) {
		return ""
	}
	return filepath.Join(s.folder, host)
}

// openStoragePasswords returns a function that looks up the login for a storage server. The folder has a file with
// USER:PASSWORD for each server, named HOST or HOST:PORT. Each file is cached only briefly, so a changed password
// takes effect without a restart.
func openStoragePasswords(folder string, secret SecretReader) (func(server string) (string, error), error) {
	files := &storageTokens{folder: folder, secret: secret, cache: map[string]cachedToken{}}
	password := func(server string) (string, error) {
		login, err := files.tokenOf(server)
		if user, _, found := strings.Cut(login, ":"); login != "" && (!found || user == "" || strings.ContainsAny(login, "\r\n")) {
			return "", fmt.Errorf("%s must have one line USER:PASSWORD", filepath.Join(folder, server))
		}
		return login, err
	}
	if err := files.readFolder(); err != nil {
		return nil, fmt.Errorf("--storage-password-folder: %w", err)
	}
	for server := range files.cache {
		if server != strings.ToLower(server) {
			return nil, fmt.Errorf("--storage-password-folder: write the name of %s in lower case", filepath.Join(folder, server))
		}
		if _, err := password(server); err != nil {
			return nil, fmt.Errorf("--storage-password-folder: %w", err)
		}
	}
	return password, nil
}
