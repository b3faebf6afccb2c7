package console

import (
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
)

//go:embed static
var staticFiles embed.FS

// assets serves scripts and styles. Their URLs contain a digest of the content, so browsers may cache
// them forever.
type assets struct {
	content map[string][]byte
	digests map[string]string
}

func newAssets() (*assets, error) {
	a := &assets{content: map[string][]byte{}, digests: map[string]string{}}
	return a, fs.WalkDir(staticFiles, "static", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		b, err := staticFiles.ReadFile(name)
		sum := sha256.Sum256(b)
		a.content[path.Base(name)], a.digests[path.Base(name)] = b, hex.EncodeToString(sum[:6])
		return err
	})
}

// assetURL returns the URL of a static file.
func (a *assets) assetURL(file string) string {
	return Root + "static/" + file + "?v=" + a.digests[file]
}

func (a *assets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	file := r.PathValue("file")
	content, found := a.content[file]
	if !found {
		http.NotFound(w, r)
		return
	}
	kind := cmp.Or(mime.TypeByExtension(path.Ext(file)), "text/plain; charset=utf-8")
	w.Header().Set("Content-Type", kind)
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	_, _ = w.Write(content)
}
