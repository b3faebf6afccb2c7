package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/internal/durable"
)

// defaultContext is the name of the first login if the user gives none.
const defaultContext = "default"

// contexts is the content of the configuration file.
type contexts struct {
	Current string                 `yaml:"current"`
	Saved   map[string]*savedLogin `yaml:"contexts"`

	path string
}

// savedLogin holds the node URLs of a cluster and the credentials for it. The command line calls it a context.
type savedLogin struct {
	URLs    []string  `yaml:"urls,flow"`
	CA      string    `yaml:"ca,omitempty"`
	User    string    `yaml:"user,omitempty"`
	Account string    `yaml:"account,omitempty"`
	Token   string    `yaml:"token,omitempty"`
	Expires time.Time `yaml:"expires,omitempty"`
}

// readContexts reads the saved logins from the configuration file. A missing file yields an empty
// set.
func readContexts() (*contexts, error) {
	c := &contexts{Saved: map[string]*savedLogin{}}
	folder, err := os.UserConfigDir()
	if err != nil {
		return c, nil // a process without a home folder, such as a service, has no saved logins
	}
	c.path = filepath.Join(folder, "dapple", "config.yaml")
	text, err := os.ReadFile(c.path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err != nil {
		return nil, WithCode(ExitUsage, err)
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(c); err != nil && !errors.Is(err, io.EOF) {
		return nil, UsageError("%s: %w", c.path, err)
	}
	for name, saved := range c.Saved {
		if saved == nil {
			return nil, UsageError("%s: the context %s is empty", c.path, name)
		}
	}
	return c, nil
}

// write replaces the configuration file atomically. Only its owner may read the file, since it
// holds tokens.
func (c *contexts) write() error {
	if c.path == "" {
		return UsageError("no folder for the configuration: set HOME or XDG_CONFIG_HOME")
	}
	text, err := yaml.Marshal(c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(c.path), 0o700); err != nil {
		return err
	}
	return durable.WriteFile(c.path, text)
}

// selectLogin returns the saved login with this name, or the current one for "". If there is no
// current login, it returns an empty one named defaultContext.
func (c *contexts) selectLogin(name string) (string, *savedLogin, error) {
	if name == "" {
		name = c.Current
		if c.Saved[name] == nil {
			return defaultContext, &savedLogin{}, nil
		}
	}
	saved := c.Saved[name]
	if saved == nil {
		return "", nil, UsageError("no context %s: %s", name, c.describeNames())
	}
	return name, saved, nil
}

// describeNames lists the names of the saved logins, for an error message.
func (c *contexts) describeNames() string {
	if len(c.Saved) == 0 {
		return "there are none; make one with: dapple login --context NAME"
	}
	return fmt.Sprintf("there are %s", strings.Join(slices.Sorted(maps.Keys(c.Saved)), ", "))
}

// Target describes the cluster that a command connects to: the name of the saved login or, without one,
// the node URLs.
func (c *Connection) Target() string {
	saved := &savedLogin{}
	if all, err := readContexts(); err == nil {
		name, chosen, err := all.selectLogin(c.Context)
		if err == nil && c.User == "" && chosen.Token != "" {
			return "login " + name
		}
		if err == nil {
			saved = chosen
		}
	}
	return strings.Join(c.nodeURLs(saved), ", ")
}
