package main

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/argoproj/gitops-engine/pkg/diff"
	"github.com/argoproj/gitops-engine/pkg/utils/kube"
	"github.com/argoproj/gitops-engine/pkg/utils/tracing"
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	cmdutil "k8s.io/kubectl/pkg/cmd/util"
)

const (
	argoManager = "argocd-controller"
	argoApp     = "shop"

	comparisonsMax = 50
)

// How an application syncs and compares: "client" is the default; "server" is the sync option
// ServerSideApply=true; "server-diff" adds the compare option ServerSideDiff=true.
type argoMode string

func (mode argoMode) appliesOnServer() bool { return mode != "client" }

// Applies objects as a sync of an application does, and returns how many.
func argoSync(arguments []string) (any, error) {
	wanted, config, err := argoObjects(arguments[0])
	if err != nil {
		return nil, err
	}
	kubectl := argoKubectl()
	schema, _, err := kubectl.LoadOpenAPISchema(config)
	if err != nil {
		return nil, err
	}
	operations, cleanup, err := kubectl.ManageResources(config, schema)
	if err != nil {
		return nil, err
	}
	defer cleanup()
	onServer := argoMode(arguments[1]).appliesOnServer()
	for _, one := range wanted {
		_, err := operations.ApplyResource(
			context.Background(), one, cmdutil.DryRunNone, false, true, onServer, argoManager)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", one.GetKind(), one.GetName(), err)
		}
	}
	return len(wanted), nil
}

type difference struct {
	Object   string          `json:"object"`
	Expected json.RawMessage `json:"expected"`
	Live     json.RawMessage `json:"live"`
}

// Returns the objects that an application shows as out of sync.
func argoDiff(arguments []string) (any, error) {
	wanted, config, err := argoObjects(arguments[0])
	if err != nil {
		return nil, err
	}
	options, cleanup, err := argoOptions(config, argoMode(arguments[1]))
	if err != nil {
		return nil, err
	}
	defer cleanup()
	differences := []difference{}
	for _, one := range wanted {
		name := fmt.Sprintf("%s %s", one.GetKind(), one.GetName())
		result, err := argoCompare(one, config, options)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if result.Modified {
			differences = append(differences, difference{name, result.PredictedLive, result.NormalizedLive})
		}
	}
	return differences, nil
}

// Compares with one version of the live object. The dry run of a server-side diff reads the object
// a second time, so a field that leaves the status in between shows as a difference. Argo CD
// compares again when an object has changed, and so does this.
func argoCompare(
	wanted *unstructured.Unstructured, config *rest.Config, options []diff.Option,
) (*diff.DiffResult, error) {
	var result *diff.DiffResult
	var compared string
	for range comparisonsMax {
		live, err := argoKubectl().GetResource(
			context.Background(), config, wanted.GroupVersionKind(), wanted.GetName(), wanted.GetNamespace())
		if err != nil {
			return nil, err
		}
		if live.GetResourceVersion() == compared {
			return result, nil
		}
		compared = live.GetResourceVersion()
		if result, err = diff.Diff(wanted, live, options...); err != nil || !result.Modified {
			return result, err
		}
	}
	return nil, fmt.Errorf("it differed and changed in each of %d comparisons", comparisonsMax)
}

func argoOptions(config *rest.Config, mode argoMode) ([]diff.Option, func(), error) {
	options := []diff.Option{diff.WithManager(argoManager), diff.WithLogr(logr.Discard())}
	if !mode.appliesOnServer() {
		return options, func() {}, nil
	}
	schema, parser, err := argoKubectl().LoadOpenAPISchema(config)
	if err != nil {
		return nil, nil, err
	}
	options = append(options, diff.WithGVKParser(parser), diff.WithStructuredMergeDiff(true))
	if mode != "server-diff" {
		return options, func() {}, nil
	}
	applier, cleanup, err := kube.ManageServerSideDiffDryRuns(
		config, schema, tracing.NopTracer{}, logr.Discard(), nil)
	if err != nil {
		return nil, nil, err
	}
	runner := diff.NewK8sServerSideDryRunner(applier)
	return append(options, diff.WithServerSideDiff(true), diff.WithServerSideDryRunner(runner)), cleanup, nil
}

// The objects as an application wants them: with the annotation by which it tracks them.
func argoObjects(kubeconfig string) (objects, *rest.Config, error) {
	wanted, err := readObjects()
	if err != nil {
		return nil, nil, err
	}
	for _, one := range wanted {
		marks := one.GetAnnotations()
		if marks == nil {
			marks = map[string]string{}
		}
		marks["argocd.argoproj.io/tracking-id"] = fmt.Sprintf("%s:%s/%s:%s/%s",
			argoApp, one.GroupVersionKind().Group, one.GetKind(), one.GetNamespace(), one.GetName())
		one.SetAnnotations(marks)
	}
	config, err := connect(kubeconfig)
	return wanted, config, err
}

func argoKubectl() *kube.KubectlCmd {
	return &kube.KubectlCmd{Log: logr.Discard(), Tracer: tracing.NopTracer{}}
}
