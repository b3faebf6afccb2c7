// Package check holds the manifests against the types of Kubernetes. It is a module of its own, so that Dapple does not depend on
// them.
package check

import (
	"bytes"
	"os"
	"reflect"
	"slices"
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"
)

// kinds has a new object of each kind that the manifests may use.
var kinds = map[string]func() any{
	"v1/Service":                          func() any { return &core.Service{} },
	"v1/Pod":                              func() any { return &core.Pod{} },
	"v1/PersistentVolumeClaim":            func() any { return &core.PersistentVolumeClaim{} },
	"apps/v1/StatefulSet":                 func() any { return &apps.StatefulSet{} },
	"policy/v1/PodDisruptionBudget":       func() any { return &policy.PodDisruptionBudget{} },
	"monitoring.coreos.com/v1/PodMonitor": func() any { return &monitoring.PodMonitor{} },
}

func isOptionalToken(v core.EnvVar) bool {
	if v.Name != "DAPPLE_JOIN_TOKEN" || v.ValueFrom == nil || v.ValueFrom.SecretKeyRef == nil {
		return false
	}
	optional := v.ValueFrom.SecretKeyRef.Optional
	return optional != nil && *optional
}

func TestManifests(t *testing.T) {
	objects := map[string]any{}
	for _, name := range []string{"../dapple.yaml", "../monitoring.yaml", "../maintenance.yaml", "../backup-volume.yaml"} {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		text = bytes.ReplaceAll(text, []byte("# - {name: backups"), []byte("- {name: backups")) // as the guide says
		for _, document := range bytes.Split(text, []byte("\n---\n")) {
			var kind meta.TypeMeta
			if err := yaml.Unmarshal(document, &kind); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			key := kind.APIVersion + "/" + kind.Kind
			make := kinds[key]
			if make == nil {
				t.Fatalf("%s: no type for %s", name, key)
			}
			object := make()
			if err := yaml.UnmarshalStrict(document, object); err != nil {
				t.Fatalf("%s: %s: %v", name, key, err)
			}
			objects[key] = object
		}
	}
	if len(objects) != len(kinds) {
		t.Fatalf("%d kinds of objects, want %d", len(objects), len(kinds))
	}
	set := objects["apps/v1/StatefulSet"].(*apps.StatefulSet)
	pods, budget := set.Spec.Template.Labels, objects["policy/v1/PodDisruptionBudget"].(*policy.PodDisruptionBudget)
	for what, selector := range map[string]map[string]string{
		"the stateful set": set.Spec.Selector.MatchLabels, "the disruption budget": budget.Spec.Selector.MatchLabels,
		"the service": objects["v1/Service"].(*core.Service).Spec.Selector,
		"the monitor": objects["monitoring.coreos.com/v1/PodMonitor"].(*monitoring.PodMonitor).Spec.Selector.MatchLabels,
	} {
		for key, value := range selector {
			if pods[key] != value {
				t.Errorf("%s selects %s=%s, which no pod has", what, key, value)
			}
		}
	}
	node := set.Spec.Template.Spec
	if stop := node.Containers[0].Lifecycle; stop == nil || stop.PreStop == nil || stop.PreStop.Sleep == nil || stop.PreStop.Sleep.Seconds+20 > *node.TerminationGracePeriodSeconds {
		t.Errorf("a node must go on until no client is sent there, and then have 20 s to stop")
	}
	if !slices.ContainsFunc(node.Containers[0].Env, isOptionalToken) {
		t.Errorf("a pod must be able to get a join token from the secret, because a new template restarts all pods")
	}
	if !slices.ContainsFunc(node.Containers[0].VolumeMounts, func(m core.VolumeMount) bool { return m.MountPath == "/tmp" && !m.ReadOnly }) {
		t.Errorf("a pod has no temporary folder")
	}
	checkZones(t, set)
	checkMaintenance(t, objects["v1/Pod"].(*core.Pod), set, objects["v1/PersistentVolumeClaim"].(*core.PersistentVolumeClaim).Name)
	monitor := objects["monitoring.coreos.com/v1/PodMonitor"].(*monitoring.PodMonitor)
	if job := pods[monitor.Spec.JobLabel]; job != "dapple" {
		t.Errorf("the monitor's job is %q, the alerts expect dapple", job)
	}
}

// checkZones checks that the pods prefer different zones, and do not require them.
func checkZones(t *testing.T, set *apps.StatefulSet) {
	for _, spread := range set.Spec.Template.Spec.TopologySpreadConstraints {
		if spread.TopologyKey != core.LabelTopologyZone {
			continue
		}

		if spread.MaxSkew != 1 || !reflect.DeepEqual(spread.LabelSelector, set.Spec.Selector) {
			t.Errorf("the spread over zones is uneven, or counts other pods than the nodes")
		}
		if spread.WhenUnsatisfiable != core.ScheduleAnyway {
			t.Errorf("a pod must also start if there are too few zones")
		}
		return
	}

	t.Errorf("the pods are not spread over zones")
}

// checkMaintenance checks that the maintenance pod sees the first node's files and the backups as that node does.
func checkMaintenance(t *testing.T, pod *core.Pod, set *apps.StatefulSet, backups string) {
	node := set.Spec.Template.Spec
	if !reflect.DeepEqual(pod.Spec.SecurityContext, node.SecurityContext) || pod.Spec.Containers[0].Image != node.Containers[0].Image {
		t.Errorf("the maintenance pod has another user or image than the nodes")
	}
	if !reflect.DeepEqual(pod.Spec.Containers[0].EnvFrom, node.Containers[0].EnvFrom) {
		t.Errorf("the maintenance pod lacks the nodes' settings for backups")
	}
	if len(pod.Labels) > 0 {
		t.Errorf("a service or the disruption budget could take the maintenance pod for a node")
	}
	mounts := func(spec core.PodSpec, claim string) bool {
		return slices.ContainsFunc(spec.Volumes, func(v core.Volume) bool {
			return v.PersistentVolumeClaim != nil && v.PersistentVolumeClaim.ClaimName == claim
		})
	}
	if !mounts(node, backups) || !mounts(pod.Spec, backups) || !mounts(pod.Spec, set.Spec.VolumeClaimTemplates[0].Name+"-"+set.Name+"-0") {
		t.Errorf("the nodes or the maintenance pod lack a volume")
	}
}
