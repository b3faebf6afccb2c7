package node

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/internal/textfile"
	"github.com/dapple-catalogue/dapple/node/redact"
)

// describeSettings returns the settings in effect by their flags' names, and the node's secrets. The settings lack the
// secrets of URLs. Fields that are not flags, such as root's password, are never among them.
func describeSettings(ctx context.Context, cfg *Config) (map[string]any, *redact.Secrets) {
	secrets := collectSecrets(cfg)
	described := map[string]any{}
	describeFlags(described, reflect.ValueOf(cfg).Elem(), secrets)

	described["log-level"] = strings.ToLower(warningLevel(ctx, cfg.Logger).String())
	described["log-format"] = cfg.LoggerFormat
	described["memory-limit"] = cfg.MemoryLimit
	return described, secrets
}

// minFreeDiskInEffect returns the value of --min-free-disk that has the effect of the node's setting.
func minFreeDiskInEffect(cfg *Config) any {
	setting := cfg.ClusterLimits.MinFreeDisk
	if setting != 0 {
		return max(setting, 0) // as a flag, 0 turns the check off
	}

	space, err := health.FreeSpace(cfg.DataDir)
	if err != nil {
		return "auto"
	}
	return health.Report{}.Next(space, setting).Wanted
}

func describeFlags(into map[string]any, v reflect.Value, secrets *redact.Secrets) {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		if _, embeds := field.Tag.Lookup("embed"); embeds {
			describeFlags(into, v.Field(i), secrets)
		}
		if _, isFlag := field.Tag.Lookup("help"); isFlag {
			name := flagName(field)
			into[name] = describeValue(name, v.Field(i).Interface(), secrets)
		}
	}
}

// wordStart matches the border between two words of a Go name.
var wordStart = regexp.MustCompile(`([a-z])([A-Z])`)

func flagName(field reflect.StructField) string {
	if name := field.Tag.Get("name"); name != "" {
		return name
	}
	return strings.ToLower(wordStart.ReplaceAllString(field.Name, "$1-$2"))
}

func describeValue(flag string, value any, secrets *redact.Secrets) any {
	hide := func(text string) string {
		return secrets.AddAddress(text, strings.HasSuffix(flag, "-endpoint")) // some services have a token in the path
	}

	texts := []string{}
	switch value := value.(type) {
	case string:
		return hide(value)
	case []string:
		for _, text := range value {
			texts = append(texts, hide(text))
		}
		return texts
	case map[string]string:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			// Hide the pair as one text: the flag is split at its first =, which may be within the query of a URL.
			texts = append(texts, hide(key+"="+value[key]))
		}
		return texts
	case fmt.Stringer:
		return value.String()
	}
	return value
}

// collectSecrets reads the secrets that the node has from its files and its environment. Other servers may repeat
// them in error messages.
func collectSecrets(cfg *Config) *redact.Secrets {
	secrets := &redact.Secrets{}
	for _, secret := range []string{cfg.RootPassword, cfg.RootPasswordHash, cfg.JoinToken} {
		secrets.Add(secret)
	}

	home, _ := os.UserHomeDir()
	secrets.AddFile(readSecret(os.Getenv("AWS_SHARED_CREDENTIALS_FILE")))
	secrets.AddFile(readSecret(filepath.Join(home, ".aws", "credentials")))
	for _, secret := range secretFiles(cfg) {
		if secret.isNeverSent {
			secrets.AddFile(readSecretInTime(secret.file))
		} else {
			secrets.AddFile(readSecret(secret.file))
		}
	}

	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		switch {
		case headerVariable.MatchString(name):
			secrets.AddHeaders(value)
		case secretVariable.MatchString(name):
			secrets.Add(value)
		case addressVariable.MatchString(name):
			secrets.AddAddress(value, false)
		}
	}
	return secrets
}

// readSecret returns the content of a regular file, or nil. The node cannot have a secret that it cannot read, and
// reading a pipe would block.
func readSecret(file string) []byte {
	info, err := os.Stat(file)
	if err != nil {
		return nil
	}
	if !info.Mode().IsRegular() {
		return nil
	}

	content, _ := textfile.Read(file)
	return content
}

// secretTimeout is the time for which a report waits for the file of a key that no text can contain.
const secretTimeout = time.Second

// readSecretInTime is like readSecret, but returns nil if the file hangs. A report is most needed then.
func readSecretInTime(file string) []byte {
	read := make(chan []byte, 1)
	go func() { read <- readSecret(file) }()

	select {
	case content := <-read:
		return content
	case <-time.After(secretTimeout):
		return nil
	}
}

// The environment variables from which the node's libraries take secrets.
var (
	headerVariable  = regexp.MustCompile(`^OTEL_.*_HEADERS$`)
	secretVariable  = regexp.MustCompile(`^AWS_.*(KEY|KEY_ID|TOKEN)$`)
	addressVariable = regexp.MustCompile(`(?i)^(https?_proxy|OTEL_.*_ENDPOINT)$`)
)
