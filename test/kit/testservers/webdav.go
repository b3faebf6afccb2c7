//go:build linux

package testservers

import (
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"net/http"
	"testing"
)

// Apache starts Apache's mod_dav, which needs a user name and a password.
func (s *Site) Apache(t *testing.T) *Server {
	t.Helper()
	need(t, "apache2-bin", "apache2")
	h, port := s.newHost(t), s.Port()
	password := fmt.Sprint("secret", port)
	sum := sha1.Sum([]byte(password))
	h.write("passwords", "mover:{SHA}"+base64.StdEncoding.EncodeToString(sum[:])+"\n")
	config := ""
	for _, module := range []string{"mpm_event", "authz_core", "authz_user", "authn_core", "authn_file", "auth_basic", "dav", "dav_fs", "ssl"} {
		config += fmt.Sprintf("LoadModule %[1]s_module /usr/lib/apache2/modules/mod_%[1]s.so\n", module)
	}
	config += fmt.Sprintf(`ServerName localhost
ServerRoot %[1]s/run
PidFile pid
ErrorLog %[1]s/apache2-errors.log
Listen 127.0.0.1:%[2]d
SSLEngine on
SSLCertificateFile %[1]s/host.pem
SSLCertificateKeyFile %[1]s/host.key
`, h.dir, port) + h.config("apache.conf", "/etc/apache2", h.dir, "/run/apache2", h.dir+"/run")
	h.start("apache2", "-DFOREGROUND", "-DNO_DETACH", "-f", h.write("apache.conf", config))
	s.await(fmt.Sprintf("https://localhost:%d/data/none", port), http.StatusUnauthorized, h)
	return &Server{URL: fmt.Sprintf("davs://localhost:%d/data", port), Login: "mover:" + password, Disks: []string{h.disk}, nameOf: plainName}
}

// Nginx starts nginx with WebDAV and without a login. As by default, it makes no folders for a new file.
func (s *Site) Nginx(t *testing.T) *Server {
	t.Helper()
	const module = "/usr/lib/nginx/modules/ngx_http_dav_ext_module.so"
	need(t, "nginx libnginx-mod-http-dav-ext", "nginx", module)
	h, port := s.newHost(t), s.Port()
	config := fmt.Sprintf(`load_module %[1]s;
daemon off;
pid pid;
events {}
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server {
    listen 127.0.0.1:%[2]d ssl;
    ssl_certificate %[3]s/host.pem;
    ssl_certificate_key %[3]s/host.key;
    %[4]s
  }
}
`, module, port, h.dir, h.config("nginx.conf"))
	h.start("nginx", "-p", h.dir+"/run", "-e", "stderr", "-c", h.write("nginx.conf", config))
	s.await(fmt.Sprintf("https://localhost:%d/data/none", port), http.StatusNotFound, h)
	return &Server{URL: fmt.Sprintf("davs://localhost:%d/data", port), Disks: []string{h.disk}, nameOf: plainName}
}
