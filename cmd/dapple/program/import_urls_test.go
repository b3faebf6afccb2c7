package program

import (
	"crypto/md5"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// escapeAtRandom writes a path for a URL. It escapes the bytes that need it and some others, with digits in either case.
func escapeAtRandom(random *rand.Rand, path string) string {
	var b strings.Builder
	for _, c := range []byte(path) {
		if c == '/' || c < 0x80 && !strings.ContainsRune(" %#?", rune(c)) && random.IntN(4) > 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, []string{"%%%02x", "%%%02X"}[random.IntN(2)], c)
		}
	}
	return b.String()
}

// Every line of a manifest is imported, also twice, and both dapple get and a browser then download its file.
func TestImportedURLsCanBeDownloaded(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, nil)
	web := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(l.top, "web"))))
	defer web.Close()
	login, _ := browse(t, l.urls[0]+"/auth/userpass", http.Header{
		"X-Rucio-Account": {"root"}, "X-Rucio-Username": {testcluster.User}, "X-Rucio-Password": {testcluster.Password},
	})
	token := http.Header{"X-Rucio-Auth-Token": login.Values("X-Rucio-Auth-Token")}
	// A line gets the name, size, MD5 and URL.
	for seed, form := range []struct {
		header, line string
		pathNames    bool
	}{
		{"name,bytes,md5,url\n", `"%s",%d,%x,"%s"`, true},
		{"URL\tsize\tmd5\n", "%[4]s\t%[2]d\t%[3]x", true},
		{"", `{"name": "%s", "bytes": %d, "md5": "%x", "url": "%s"}`, true},
		{"", `{"bytes": %[2]d, "md5": "%[3]x", "url": "%[4]s"}`, true},
		{"file;size;md5;url\n", `%s;%d;%x;"%s"`, false},
	} {
		random, scope := rand.New(rand.NewPCG(uint64(seed), 1)), fmt.Sprint("site", seed)
		pieces := []string{"x", " ", "é", "e\u0301", "日", "+", "%", "#", "&", ",", ";", "(", "'", "=", "x/x"}
		if form.pathNames {
			pieces = append(pieces, "?", "%20", "%25")
		}
		manifest, want := form.header, map[string]string{}
		for n := range 40 {
			path := fmt.Sprint("f", n)
			for range 1 + random.IntN(5) {
				path += pieces[random.IntN(len(pieces))]
			}
			path += ".txt"
			name, content := path, "content of "+path
			if !form.pathNames {
				name = fmt.Sprint("f", n, ".txt")
			}
			want[name] = content
			l.write("web/my "+scope, map[string]string{path: content})
			address := web.URL + escapeAtRandom(random, "/my "+scope+"/"+path) + []string{"", "", "?X-Amz-Signature=0"}[random.IntN(3)]
			manifest += fmt.Sprintf(form.line+"\n", name, len(content), md5.Sum([]byte(content)), address)
		}
		rse := strings.ToUpper(scope)
		l.prints(fmt.Sprintf("scope add %s --path-names=%t", scope, form.pathNames))
		l.prints(fmt.Sprintf("rse add %s --non-deterministic --protocol %s/my%%20%s", rse, web.URL, scope))
		for range 2 {
			l.prints(fmt.Sprintf("import --scope %s --dataset %[1]s:all --rse %s %s", scope, rse, writeFile(t, manifest)))
		}
		l.prints(fmt.Sprintf("get %s:all %[1]s", scope))
		require.Equal(t, want, l.disk(scope))
		for name, content := range want {
			_, got := browse(t, l.urls[0]+"/redirect/"+scope+"/"+url.PathEscape(name), token)
			require.Equal(t, content, got)
		}
	}
}

func browse(t *testing.T, address string, header http.Header) (http.Header, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	require.NoError(t, err)
	request.Header = header
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.Header, string(body)
}
