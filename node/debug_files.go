package node

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"runtime/pprof"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/node/redact"
)

const (
	// cpuProfileTime is the time for which the CPU is profiled.
	cpuProfileTime = 5 * time.Second
	// profilerRetry is the interval at which the node checks whether another CPU profile has ended.
	profilerRetry = 100 * time.Millisecond
)

// debugSources returns, by file name, the functions that make this node's files for a bug report.
func (n *Node) debugSources(ctx context.Context, cfg *Config) map[string]func() ([]byte, error) {
	describe := sync.OnceValues(func() (map[string]any, *redact.Secrets) { return describeSettings(ctx, cfg) })
	secrets := func() *redact.Secrets {
		_, known := describe()
		return known
	}

	return map[string]func() ([]byte, error){
		"status.json":  func() ([]byte, error) { return secrets().JSON(n.cluster.Status(ctx)) },
		"load.json":    func() ([]byte, error) { return secrets().JSON(n.server.RecentLoad()) },
		"warnings.log": func() ([]byte, error) { return n.warnings.Text(ctx, secrets().Hide) },
		"metrics.txt":  func() ([]byte, error) { return n.metricsText(secrets()) },
		"settings.json": func() ([]byte, error) {
			settings, known := describe()
			settings["min-free-disk"] = minFreeDiskInEffect(cfg) // only here, because the disk may hang
			return known.JSON(settings)
		},
		"cluster-settings.json": func() ([]byte, error) { return n.clusterSettingsJSON(secrets()) },

		// The most detailed format of the goroutines is not used, because it shows the values of arguments.
		"goroutines.txt": func() ([]byte, error) { return readProfile("goroutine", 1) },
		"heap.pprof": func() ([]byte, error) {
			runtime.GC() // the profile shows the heap as of the last collection
			return readProfile("heap", 0)
		},
		"cpu.pprof": func() ([]byte, error) { return profileCPU(ctx) },
	}
}

// debugFiles returns this node's files for a bug report. A part of the node that hangs delays no other file. The file
// errors.txt names the files that are missing or incomplete.
func (n *Node) debugFiles(ctx context.Context, cfg *Config) map[string][]byte {
	ctx, cancel := context.WithTimeout(ctx, diagnosis.DebugTime)
	defer cancel()

	type result struct {
		name    string
		content []byte
		err     error
	}
	sources := n.debugSources(ctx, cfg)
	results := make(chan result, len(sources))
	problems := map[string]error{}
	for name, source := range sources {
		problems[name] = errors.New("it was not ready in time")
		go func() {
			content, err := source()
			results <- result{name, content, err}
		}()
	}

	files := map[string][]byte{}
	for range sources {
		select {
		case made := <-results:
			problems[made.name] = made.err
			if made.err == nil || len(made.content) > 0 {
				files[made.name] = made.content
			}
		case <-ctx.Done():
		}
	}

	for _, name := range slices.Sorted(maps.Keys(problems)) {
		if err := problems[name]; err != nil {
			files["errors.txt"] = fmt.Appendf(files["errors.txt"], "%s: %v\n", name, err)
		}
	}
	return files
}

// metricsText returns the metrics as /metrics does. If a collector fails, it returns the others with the error.
func (n *Node) metricsText(secrets *redact.Secrets) ([]byte, error) {
	families, gatherErr := prometheus.Gatherers{n.metrics, n.catalogueMetrics}.Gather()

	var text bytes.Buffer
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			metric.Label = slices.Clone(metric.GetLabel()) // collectors share their labels with the result
			for i, label := range metric.GetLabel() {
				metric.Label[i] = &dto.LabelPair{Name: label.Name, Value: new(secrets.Hide(label.GetValue()))}
			}
		}
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return text.Bytes(), err
		}
	}

	if gatherErr != nil {
		return text.Bytes(), errors.New(secrets.Hide(gatherErr.Error())) // it may quote labels
	}
	return text.Bytes(), nil
}

// clusterSettingsJSON returns the replicated settings that differ from their defaults.
func (n *Node) clusterSettingsJSON(secrets *redact.Secrets) ([]byte, error) {
	settings, err := n.readState(kv.ListSettings)
	if err != nil {
		return nil, err
	}

	byName := map[string]string{}
	for _, setting := range settings {
		byName[setting.Name] = setting.Value
	}
	return secrets.JSON(byName)
}

// readProfile returns a profile of the runtime, which has stacks and sizes but no contents of memory.
func readProfile(name string, format int) ([]byte, error) {
	var profile bytes.Buffer
	err := pprof.Lookup(name).WriteTo(&profile, format)
	return profile.Bytes(), err
}

// profileCPU profiles the CPU for cpuProfileTime. A process has one profiler, so it first waits for other profiles.
func profileCPU(ctx context.Context) ([]byte, error) {
	var profile bytes.Buffer
	for pprof.StartCPUProfile(&profile) != nil {
		if err := timing.Sleep(ctx, profilerRetry); err != nil {
			return nil, fmt.Errorf("another CPU profile was running: %w", err)
		}
	}

	err := timing.Sleep(ctx, cpuProfileTime)
	pprof.StopCPUProfile()
	return profile.Bytes(), err
}
