package main

import (
	"fmt"
	"strconv"
	"strings"
)

// The fields of Kubernetes' objects that the provisioner reads.

const (
	claimsPath  = "/api/v1/persistentvolumeclaims"
	volumesPath = "/api/v1/persistentvolumes"
	nodesPath   = "/api/v1/nodes"
	classesPath = "/apis/storage.k8s.io/v1/storageclasses"
)

// An object is JSON that the provisioner writes.
type object = map[string]any

type metadata struct {
	Name, Namespace, UID, DeletionTimestamp string
	Annotations                             map[string]string
}

type condition struct{ Type, Status string }

type resources struct{ Storage quantity }

type claim struct {
	Metadata metadata
	Spec     struct {
		VolumeName, StorageClassName string
		AccessModes                  []string
		Resources                    struct{ Requests resources }
	}
	Status struct {
		Phase      string
		Capacity   resources
		Conditions []condition
	}
}

type volume struct {
	Metadata metadata
	Spec     struct {
		Capacity                      resources
		PersistentVolumeReclaimPolicy string
		NodeAffinity                  struct {
			Required struct {
				NodeSelectorTerms []struct {
					MatchExpressions []struct{ Values []string }
				}
			}
		}
	}
	Status struct{ Phase string }
}

func (v volume) node() string {
	return v.Spec.NodeAffinity.Required.NodeSelectorTerms[0].MatchExpressions[0].Values[0]
}

type storageClass struct {
	Metadata                         metadata
	VolumeBindingMode, ReclaimPolicy string
	Parameters                       map[string]string
}

type node struct {
	Metadata metadata
	Status   struct{ Conditions []condition }
}

// A quantity is a size in the form that the API server stores, such as "10Gi".
type quantity string

var units = map[string]int64{
	"": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40,
}

func (q quantity) bytes() (int64, error) {
	unit := strings.TrimLeft(string(q), "0123456789")
	count, err := strconv.ParseInt(strings.TrimSuffix(string(q), unit), 10, 64)
	if err != nil || units[unit] == 0 {
		return 0, fmt.Errorf("the size %q is no whole number with a unit up to Ti", q)
	}
	return count * units[unit], nil
}
