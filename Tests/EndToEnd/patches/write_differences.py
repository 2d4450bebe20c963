"""The known differences between the writes of Keelson and of kube-apiserver 1.34, with their reasons."""

import copy
import re
from typing import Any

# The features that Kubernetes 1.36 has on by default, and 1.34 has off.
GATES = ["ContainerRestartRules", "EnvFiles", "HostnameOverride", "ImageVolume", "RelaxedServiceNameValidation",
         "HPAConfigurableTolerance", "DRADeviceTaints", "DRAPartitionableDevices", "DRAConsumableCapacity",
         "DRAExtendedResource", "DRADeviceBindingConditions"]
PEER_FLAGS = ["--allow-privileged", "--feature-gates=" + ",".join(f"{gate}=true" for gate in GATES)]

# The fields that the sequences never set, as patterns for TYPE.FIELD.
EXCLUDED = {
    r"core.v1.(Volume|PersistentVolumeSpec).(awsElasticBlockStore|azureDisk|azureFile|cephfs|cinder|fc|flexVolume|flocker"
    r"|gcePersistentDisk|gitRepo|glusterfs|iscsi|photonPersistentDisk|portworxVolume|quobyte|rbd|scaleIO|storageos"
    r"|vsphereVolume)|.*\.windowsOptions": "Keelson does not implement these, and warns instead of validating them.",
    r".*\.(schedulingGroup|podCertificate|clusterTrustBundle|stopSignal|nodeAllocatableResourceMappings|bools|ints"
    r"|strings|preventPodSchedulingIfMissing)|.*DeviceAttribute.versions|core.v1.TypedObjectReference.namespace"
    r"|core.v1.NodeSpec.configSource|coordination.v1.LeaseSpec.(strategy|preferredHolder)":
        "These are behind feature gates that are off. Kubernetes drops them, and Keelson keeps them.",
    r".*\.(serviceAccountTokenInSecrets|nodeAllocatableUpdatePeriodSeconds)": "These are newer than 1.34.",
}

SAME = "only the generation or the managed fields differ"
EMPTY = r'(\[\]|caBundle\W+(value\W+)?""|"remove", "path": "[^"]*/0"|"value": false)'
# Patterns for a text of the kind, the accepted requests, the last request, and the lines that differ.
REASONS = {
    rf"{EMPTY}.*{SAME}$": "Kubernetes counts an empty value as a change to an absent one, although it stores neither.",
    r"^StorageClass\n.*/parameters/.*\n- 422 .*updates to parameters": "Kubernetes counts an empty map as a change to an absent one.",
    rf"^(EndpointSlice.*deprecatedTopology|PersistentVolumeClaim.*dataSource).*{SAME}$":
        "Kubernetes records the owners of fields before it drops or copies these fields, and Keelson afterwards.",
    r'\n-\s*"(limits|devices|topologyKeys)": null|^ResourceClaim\n.*"requests": \[\].*\n\+ 422 .*immutable':
        "Keelson keeps an empty list or no list as it was sent, where Kubernetes returns null.",
    r"\n- 422 .*Required value.*\n\+ 500 failed to create typed patch object|\n- 200 \n\+ 500 .*declared merge key":
        "Keelson rejects a list element without its key before validation, with another status.",
    rf"^ServiceAccount\n.*/secrets.*{SAME}$": "Kubernetes discards all managed fields if a list element has no key.",
    r"^(APIService|CustomResourceDefinition|FlowSchema)\n.*\n- 409 Operation cannot":
        "A controller in kube-apiserver wrote the status first.",
    r"\n- 20. \n\+ 422 (LimitRange|CSIStorageCapacity).*must be (greater than or equal to 0|an integer)"
    r"|\n- 20. \n\+ 422 .*(nodeStageSecretRef|topologySpreadConstraints\[.\].topologyKey|matchAttribute, distinctAttribute)":
        "Keelson rejects a value that Kubernetes accepts but cannot use.",
    r'restartPolicyRules.*\n- 20. \n\+ 422 .*restartPolicyRules|\n- 422 ResourceSlice.*(value: "None"|must reference a counterSet)':
        "Kubernetes 1.34 had other rules for this feature, which was then an alpha feature.",
    r"\n- 422 ResourceSlice.*(binding(Failure)?Conditions|requestPolicy)": "Keelson does not implement or validate this field.",
    r'\n- 422 .*(limitResponse.type|parameters.scope|fsGroupPolicy): Unsupported value: ""|\n- 422 .*queuing: Required':
        "Keelson sets the default of an empty or missing value, where Kubernetes rejects it.",
    r'\n- 422 .*(required entropy bits|matchLabelExpressions: Duplicate value: ""|\$ref is not supported)':
        "Keelson accepts a value that has no effect: more queues than it needs, an empty term, or an empty reference.",
    rf'\n- 422 ControllerRevision.*data: .*immutable|^(ResourceClaim|DeviceClass).*"opaque".*(\n- 422 .*spec: Invalid value: ."Dev|{SAME}$)':
        "Kubernetes compares embedded JSON as bytes, including its spaces, and Keelson compares the values.",
    rf"^CertificateSigningRequest\n.*(\n- 200 \n\+ (422 .*spec: .*immutable|409)|/spec.*{SAME}$)":
        "Keelson rejects a change to the spec, which Kubernetes silently discards.",
    r'\n- 422 .*(runtimeClassName: Invalid value: ""|resourceNames\[.\]: Duplicate value)':
        "Keelson treats an empty runtime class as none, and ignores a repeated name.",
    r"\n- 422 Pod .*spec.overhead.*\n\+ 403": "Both reject the request, but Keelson checks the RuntimeClass first.",
    r'^DaemonSet\n.*"type": "OnDelete".*\n-\s*"maxUnavailable": 0': "Keelson sets no default in a rollingUpdate that OnDelete ignores.",
    r"\n- 422 CSINode.*field is immutable": "Keelson updates the entry of a driver in place when the driver registers again.",
    r'"Not valid!".*\n-\s*"(imageP|p)ullPolicy": "IfNotPresent"': "An invalid image name gets another default pull policy.",
    r"^PodDisruptionBudget\n.*\nstrategic [^\n]*/spec/selector[^\n]*\n@@":
        "A strategic merge patch replaces the selector, as the OpenAPI schema says. Kubernetes merges it.",
}
# The fields whose managers are not compared. No client can change the first three, and the others are written as null.
UNOWNED = {"CertificateSigningRequest": "f:spec", "ControllerRevision": "f:data",
           "DaemonSet": "f:deprecated.daemonset.template.generation", "CSINode": "f:topologyKeys", "Event": "f:lastObservedTime"}


def is_excluded(type_name: str, field: str) -> bool:
    return any(re.fullmatch(pattern, f"{type_name}.{field}") for pattern in EXCLUDED)


def reason(difference: str) -> str | None:
    return next((text for pattern, text in REASONS.items() if re.search(pattern, difference, re.DOTALL)), None)


def without(fields: Any, name: str) -> Any:
    """Returns managed fields without a field, and without the parents that had no other field."""
    kept = {key: without(value, name) for key, value in fields.items() if key != name}
    return {key: value for key, value in kept.items() if value.keys() - {"."} or not (fields[key] or key in ("f:annotations", "f:series"))}


def normalized(kind: str, body: Any) -> Any:
    """Returns an object without the parts that differ in every response."""
    if body is None:
        return None
    body = copy.deepcopy(body)
    if name := UNOWNED.get(kind.split("/")[-1]):
        body["metadata"]["managedFields"] = without(body["metadata"]["managedFields"], name)
    if kind.endswith(("/CSIDriver", "/PriorityClass")):
        # Kubernetes counts only some writes of these kinds, which have no observedGeneration to compare with.
        body["metadata"].pop("generation", None)
    if kind.endswith(("/CustomResourceDefinition", "/APIService", "/FlowSchema", "/ServiceCIDR")):
        # kube-apiserver's own controllers write these statuses.
        body.pop("status", None)
    if kind.endswith("/CertificateSigningRequest"):
        # The two administrators have different names.
        for name in ("username", "groups", "uid", "extra"):
            body["spec"].pop(name, None)
    return body
