package cli

import "crypto/tls"

// TrustCA is TLSConfig without a client certificate, as 0.1.0 has it.
func TrustCA(file string) (*tls.Config, error) { return TLSConfig("", file, "", "") }
