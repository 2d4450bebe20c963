"""Seeded sequences of server-side applies by two field managers."""

import random
from collections.abc import Callable, Iterator
from typing import Any

Generator = Callable[[random.Random], Any]
NAMESPACE = "default"
APPLIES = 6


def one_of(*values: Any) -> Generator:
    return lambda rng: rng.choice(values)


def struct(required: dict[str, Generator] | None = None, **optional: Generator) -> Generator:
    """An object whose optional fields are each present, absent or (rarely) null."""
    def generate(rng: random.Random) -> dict:
        value = {name: field(rng) for name, field in (required or {}).items()}
        for name, field in optional.items():
            if (draw := rng.random()) < 0.4:
                value[name] = None if draw < 0.01 else field(rng)
        return value
    return generate


def subset(*values: Any, least: int = 0) -> Generator:
    return lambda rng: rng.sample(values, rng.randint(least, len(values)))


def mapping(value: Generator, names: tuple[str, ...] = ("a", "b", "c")) -> Generator:
    return lambda rng: {name: value(rng) for name in subset(*names)(rng)}


def keyed(keys: list[dict], rest: Generator, least: int = 0) -> Generator:
    return lambda rng: [key | rest(rng) for key in subset(*keys, least=least)(rng)]


TEXT = one_of("x", "x", "y", "")
NUMBER = one_of(0, 1, 2)
FLAG = one_of(True, False)
TEXTS = mapping(TEXT)
WORDS = subset("p", "q", "r")
NAMES = [{"name": name} for name in "abc"]
METADATA = struct(labels=TEXTS, annotations=TEXTS,
                  finalizers=subset("example.com/a", "example.com/b", "example.com/c"))
AMOUNTS = mapping(one_of("1", "2", "1000m"), ("cpu", "memory"))
POD = struct(
    {"containers": keyed(NAMES[:2], struct(
        {"image": one_of("web:1", "web:1", "web:2")}, args=WORDS, workingDir=TEXT,
        env=keyed(NAMES, struct(value=TEXT)), resources=struct(requests=AMOUNTS),
        ports=keyed([{"containerPort": 80}, {"containerPort": 80, "protocol": "UDP"}], struct()),
        securityContext=struct(runAsUser=NUMBER, capabilities=struct(drop=WORDS))), least=1)},
    nodeSelector=TEXTS, tolerations=subset({"operator": "Exists"}, {"key": "k", "value": "v"}),
    securityContext=struct(runAsNonRoot=FLAG),
    volumes=keyed(NAMES[:2], struct({"emptyDir": struct(medium=one_of("", "Memory"))})))

TEMPLATE = struct({"spec": POD, "metadata": struct({"labels": one_of({"app": "web"})}, annotations=TEXTS)})
WORKLOAD = {"selector": one_of({"matchLabels": {"app": "web"}}), "template": TEMPLATE}
SELECTOR = struct(matchLabels=TEXTS)

# By plural: the API version, the kind, and the generator of everything but the metadata.
KINDS: dict[str, tuple[str, str, Generator]] = {
    "configmaps": ("v1", "ConfigMap", struct(data=TEXTS)),
    "secrets": ("v1", "Secret", struct(data=mapping(one_of("eA==", "eQ==", "")))),
    "namespaces": ("v1", "Namespace", struct()),
    "serviceaccounts": ("v1", "ServiceAccount", struct(
        secrets=subset(*NAMES), imagePullSecrets=subset(*NAMES), automountServiceAccountToken=FLAG)),
    "roles": ("rbac.authorization.k8s.io/v1", "Role", struct(rules=subset(*(
        {"apiGroups": [""], "resources": ["pods"], "verbs": [verb]} for verb in ("get", "list"))))),
    "services": ("v1", "Service", struct({"spec": struct(
        {"clusterIP": one_of("None"), "ipFamilyPolicy": one_of("SingleStack")},
        selector=TEXTS, publishNotReadyAddresses=FLAG, sessionAffinity=one_of("None", "ClientIP"),
        ports=keyed([{"name": "a", "port": 80}, {"name": "b", "port": 80, "protocol": "UDP"},
                     {"name": "c", "port": 81}], struct(targetPort=one_of(8080, "http"))))})),
    "deployments": ("apps/v1", "Deployment", struct({"spec": struct(
        WORKLOAD | {"paused": one_of(True)},
        replicas=NUMBER, minReadySeconds=NUMBER,
        strategy=struct(rollingUpdate=struct(maxSurge=one_of(1, "50%"))))})),
    "statefulsets": ("apps/v1", "StatefulSet", struct({"spec": struct(
        WORKLOAD | {"replicas": one_of(0)}, minReadySeconds=NUMBER,
        updateStrategy=struct(rollingUpdate=struct(partition=NUMBER)))})),
    "daemonsets": ("apps/v1", "DaemonSet", struct({"spec": struct(WORKLOAD, minReadySeconds=NUMBER)})),
    "networkpolicies": ("networking.k8s.io/v1", "NetworkPolicy", struct({"spec": struct(
        podSelector=SELECTOR, policyTypes=subset("Ingress", "Egress"),
        ingress=subset({}, {"ports": [{"port": 80}]}))})),
    "poddisruptionbudgets": ("policy/v1", "PodDisruptionBudget", struct(
        spec=struct(selector=SELECTOR, minAvailable=one_of(0, 1, "50%")))),
    "widgets": ("example.com/v1", "Widget", struct({"spec": struct(
        text=TEXT, defaulted=NUMBER, map=TEXTS, atomicMap=TEXTS, set=WORDS, atomicList=WORDS,
        keyedList=keyed(NAMES, struct(text=TEXT, set=WORDS)), nested=struct(text=TEXT, map=TEXTS),
        open=mapping(one_of(1, [], [1], {}, {"a": 1}, {"b": {"c": 1}})))})),
}


def definition() -> dict:
    """Returns the CustomResourceDefinition of Widgets."""
    def properties(**fields: dict) -> dict:
        return {"type": "object", "properties": fields}

    text = {"type": "string"}
    texts = {"type": "object", "additionalProperties": text}
    words = {"type": "array", "items": text}
    word_set = words | {"x-kubernetes-list-type": "set"}
    spec = properties(
        text=text, defaulted={"type": "integer", "default": 1}, map=texts, set=word_set,
        atomicMap=texts | {"x-kubernetes-map-type": "atomic"}, atomicList=words,
        keyedList={"type": "array", "x-kubernetes-list-type": "map",
                   "x-kubernetes-list-map-keys": ["name"],
                   "items": properties(name=text, text=text, set=word_set) | {"required": ["name"]}},
        nested=properties(text=text, map=texts),
        open={"type": "object", "x-kubernetes-preserve-unknown-fields": True})
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "widgets.example.com"},
            "spec": {"group": "example.com", "scope": "Namespaced",
                     "names": {"plural": "widgets", "kind": "Widget"},
                     "versions": [{"name": "v1", "served": True, "storage": True,
                                   "schema": {"openAPIV3Schema": properties(spec=spec)}}]}}


def sequence(seed: int) -> Iterator[tuple[str, dict]]:
    """Yields the request path and the body of each apply to one object."""
    rng = random.Random(seed)
    plurals = [*KINDS, "widgets"]
    plural = plurals[seed % len(plurals)]
    version, kind, content = KINDS[plural]
    name = f"seed-{seed}"
    root = "/api/v1" if version == "v1" else f"/apis/{version}"
    scope = "" if plural == "namespaces" else f"/namespaces/{NAMESPACE}"
    for number in range(APPLIES):
        manager, force = rng.choice(["alice", "bob"]), rng.choice(["true", "true", "false"])
        body = {"apiVersion": version, "kind": kind, "metadata": {"name": name} | METADATA(rng)}
        # Sometimes a manager gives up all fields outside the metadata.
        if number == 0 or rng.random() < 0.9:
            body |= content(rng)
        yield f"{root}{scope}/{plural}/{name}?fieldManager={manager}&force={force}", body
