package storageflags

import "time"

// The tests are in another package, because they import cli, which imports this one.
var OpenTokens, OpenPasswords = openStorageTokens, openStoragePasswords

func (s *storageTokens) Of(host string) (string, error) { return s.tokenOf(host) }

// Expire makes Of read the files again.
func (s *storageTokens) Expire() {
	for host, read := range s.cache {
		read.at = time.Time{}
		s.cache[host] = read
	}
}
