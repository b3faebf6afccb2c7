package console

import (
	"net/http"
	"time"
)

// backupPath is the API path that returns a backup.
const backupPath = "/cluster/backup"

// sendBackup streams a backup from the API to the browser. It bypasses apiTransport, which holds a response in memory.
func sendBackup(p *page) error {
	// Refuse non-admins here with an error page. The API would refuse them too, but the browser would show its raw
	// response.
	if !p.Admin {
		return refuse(http.StatusForbidden, "only root and admins may have a backup")
	}
	r, err := p.newAPIRequest(p.ctx(), call{Method: http.MethodGet, Path: backupPath})
	if err != nil {
		return err
	}
	// Pass the HTTP version on to the API handler. In HTTP/1.0, which nginx uses, a closed connection looks like
	// the end of the response, so the handler must reset the connection if the backup is interrupted.
	r.Proto, r.ProtoMajor, r.ProtoMinor = p.r.Proto, p.r.ProtoMajor, p.r.ProtoMinor
	conn := http.NewResponseController(p.w)
	_, _ = conn.SetReadDeadline(time.Time{}), conn.SetWriteDeadline(time.Time{}) // the API sets its own deadlines while it streams
	if !serveAPI(p.console.API, p.w, r) {
		panic(http.ErrAbortHandler) // the browser must not mistake a partial backup for a complete one
	}
	return nil
}
