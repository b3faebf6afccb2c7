package main

import (
	"fmt"
	"path/filepath"
	"strings"
)

// openStoragePasswords returns the function for storage.WebAccess.Password. The folder has a file with
// USER:PASSWORD for each server, named HOST or HOST:PORT. The files are read again like tokens.
func openStoragePasswords(folder string) (func(server string) (string, error), error) {
	files := &storageTokens{folder: folder, read: map[string]readToken{}}
	password := func(server string) (string, error) {
		login, err := files.of(server)
		if user, _, found := strings.Cut(login, ":"); login != "" && (!found || user == "" || strings.ContainsAny(login, "\r\n")) {
			return "", fmt.Errorf("%s must have one line USER:PASSWORD", filepath.Join(folder, server))
		}
		return login, err
	}
	if err := files.readFolder(); err != nil {
		return nil, fmt.Errorf("--storage-password-folder: %w", err)
	}
	for server := range files.read {
		if server != strings.ToLower(server) {
			return nil, fmt.Errorf("--storage-password-folder: write the name of %s in lower case", filepath.Join(folder, server))
		}
		if _, err := password(server); err != nil {
			return nil, fmt.Errorf("--storage-password-folder: %w", err)
		}
	}
	return password, nil
}
