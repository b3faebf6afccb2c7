package plainhttp

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTargetsAreParsedAsNetHTTPDoes(t *testing.T) {
	for c := range 256 {
		b := string([]byte{byte(c)})
		for _, target := range []string{"", b, b + "/a", "/" + b, "/a" + b + "41", "//" + b + "/b"} {
			want, wantErr := url.ParseRequestURI(target)
			got, err := parseTarget(target)
			require.Equal(t, wantErr, err, "%q", target)
			require.Equal(t, want, got, "%q", target)
		}
	}
}
