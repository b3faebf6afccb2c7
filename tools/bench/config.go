package bench

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Config is a benchmark and its targets. Targets and Workload are required. So is one of Duration
// and Requests, and either Token or User and Password.
type Config struct {
	// Targets are base URLs, such as http://host:port. The clients are assigned to them in turn.
	Targets []string
	// User and Password are the credentials for logging in to Account.
	User, Password, Account string
	// Token is used instead of a login. It must last as long as the run.
	Token string
	// TLS is the configuration of https connections, nil for the default.
	TLS *tls.Config
	// Workload is the name of the kind of requests to send. Workloads lists the valid names.
	Workload string
	// Consistency is the consistency level of the measured reads. If it is empty, the servers choose.
	Consistency string
	// Clients is the number of connections, each with one request at a time. The default is 8.
	Clients int
	// Batch is the number of items per request of a bulk workload, and Files the number of files that setup
	// registers. 0 selects the workload's default.
	Batch, Files int
	// RSEs is the number of storage elements that the files are spread over. The default is 10.
	RSEs int
	// Warmup runs before Duration and is not reported.
	Duration, Warmup time.Duration
	// Requests ends the run after that many requests, including those of the warm-up. With 0, only Duration ends it.
	Requests int64
	// Rate is the number of requests per second that all clients start together. 0 is a closed loop: each client
	// sends its next request when it has the previous response.
	Rate float64
	// Lateness is the maximum time that a request may start behind its schedule, in a run at a fixed request rate.
	// If no client is free by then, the request is never sent, so that latency does not grow with the run when the
	// servers cannot keep up. 0 is no bound.
	Lateness time.Duration
	// Progress, if set, is called from time to time with the name of the benchmark's current stage and the fraction
	// of it that is done, from 0 to 1. Calls never overlap.
	Progress func(stage string, part float64)
}

// maxDuration is the time limit of a run for which only Config.Requests is set.
const maxDuration = time.Hour

// withDefaults returns the configuration with its defaults filled in, and its workload, or an error if it is invalid.
func (c Config) withDefaults() (Config, workload, error) {
	w, ok := workloads[c.Workload]
	if !ok {
		return c, w, fmt.Errorf("no workload %q: there are %s", c.Workload, strings.Join(Workloads(), ", "))
	}
	c.Targets = slices.Clone(c.Targets)
	for i, target := range c.Targets {
		u, err := url.Parse(target)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
			return c, w, fmt.Errorf("target %q is not a base URL", target)
		}
		c.Targets[i] = strings.TrimRight(target, "/")
	}
	if c.Duration == 0 && c.Requests > 0 {
		c.Duration = maxDuration
	}
	c.Account = cmp.Or(c.Account, "root")
	c.Clients, c.RSEs = cmp.Or(c.Clients, 8), cmp.Or(c.RSEs, 10)
	if w.background != nil {
		c.RSEs = 1
	}
	c.Batch, c.Files = cmp.Or(c.Batch, w.batch), cmp.Or(c.Files, w.files)
	if w.batch <= 1 {
		c.Batch = w.batch
	}
	if w.files == 0 {
		c.Files = 0
	}
	return c, w, c.checkValues(w)
}

func (c Config) checkValues(w workload) error {
	switch {
	case len(c.Targets) == 0:
		return fmt.Errorf("no target")
	case c.Clients < 1 || c.Clients > 10000:
		return fmt.Errorf("clients must be 1 to 10000, not %d", c.Clients)
	case c.Duration <= 0 || c.Warmup < 0 || c.Requests < 0 || c.Rate < 0 || c.Lateness < 0:
		return fmt.Errorf("duration must be positive, or a number of requests given; warm-up, rate and lateness must not be negative")
	case c.RSEs < w.replicas || c.RSEs > 9999:
		return fmt.Errorf("RSEs must be %d to 9999, not %d", w.replicas, c.RSEs)
	case c.Batch < 0 || c.Files < 0 || c.Files > 100_000_000:
		return fmt.Errorf("batch and files must not be negative, and files at most 100 million")
	case w.files > 0 && c.Files < max(w.minFiles, w.minFilesFor(c.Batch)):
		return fmt.Errorf("%s needs at least %d files, not %d", c.Workload, max(w.minFiles, w.minFilesFor(c.Batch)), c.Files)
	}
	return nil
}
