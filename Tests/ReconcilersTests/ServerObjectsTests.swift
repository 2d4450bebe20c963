import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

/// The objects that kube-apiserver creates at startup, and the reconcilers that restore them.
@Suite struct `The API server's built-in objects` {
  private func world(_ reconcilers: any Reconciler...) -> World {
    var world = World([NamespaceReconciler(kinds: [.namespace])] + reconcilers)
    world.runUntilIdle()
    return world
  }

  private func expect(_ world: World, has kind: Kind, as fixture: String) throws {
    let expected = try FreshCluster.objects(fixture)
    let others = world.store.objects(kind).map(\.meta.name).filter {
      !expected.map(\.0).contains($0)
    }
    // Kubernetes has this one only with a metrics-server.
    #expect(others == (kind == .apiService ? ["v1beta1.metrics.k8s.io"] : []))
    for (name, json) in expected {
      let object = try #require(world.store[ObjectKey(kind, name: name)], "\(name)")
      #expect(FreshCluster.normalized(object) == json, "\(name)")
    }
    #expect(world.rejections.isEmpty)
  }

  @Test func `flow schemas and priority levels are those of a fresh Kubernetes`() throws {
    let world = world(FlowControlReconciler())
    try expect(world, has: .flowSchema, as: "flowschemas")
    try expect(world, has: .priorityLevel, as: "prioritylevelconfigurations")
  }

  @Test func `default flow schemas are restored unless autoupdate is disabled`() throws {
    var world = world(FlowControlReconciler())
    let probes = ObjectKey(.flowSchema, name: "probes")
    let precedence = ["spec", "matchingPrecedence"]
    world.delete(probes)
    world.delete(ObjectKey(.priorityLevel, name: "system"))
    world.edit(ObjectKey(.flowSchema, name: "service-accounts"), precedence, 7)
    world.runUntilIdle()
    try expect(world, has: .priorityLevel, as: "prioritylevelconfigurations")
    try expect(world, has: .flowSchema, as: "flowschemas")
    world.edit(
      probes, ["metadata", "annotations"], ["apf.kubernetes.io/autoupdate-spec": "false"])
    world.edit(probes, precedence, 7)
    world.runUntilIdle()
    #expect(world.store[probes]?.json["spec"]?["matchingPrecedence"] == 7)
  }

  @Test func `a flow schema whose priority level is missing has the Dangling condition`() throws {
    var world = world(FlowControlReconciler())
    let key = ObjectKey(.flowSchema, name: "mine")
    world.create([
      "apiVersion": "flowcontrol.apiserver.k8s.io/v1", "kind": "FlowSchema",
      "metadata": ["name": "mine"], "spec": ["priorityLevelConfiguration": ["name": "own"]],
    ])
    world.runUntilIdle()
    func dangling() -> JSONValue? { world.store[key]?.json["status"]?["conditions"]?[0] }
    #expect(dangling()?["status"] == "True" && dangling()?["reason"] == "NotFound")
    world.create([
      "apiVersion": "flowcontrol.apiserver.k8s.io/v1", "kind": "PriorityLevelConfiguration",
      "metadata": ["name": "own"], "spec": ["type": "Limited", "limited": [:]],
    ])
    world.runUntilIdle()
    #expect(dangling()?["status"] == "False" && dangling()?["reason"] == "Found")
  }

  @Test func `APIServices match a new Kubernetes cluster, and are restored after a restart`()
    throws
  {
    var world = world(APIServiceReconciler())
    try expect(world, has: .apiService, as: "apiservices")
    let (deleted, changed) = (
      ObjectKey(.apiService, name: "v1.apps"), ObjectKey(.apiService, name: "v1.batch")
    )
    world.delete(deleted)
    world.edit(changed, ["spec", "versionPriority"], 3)
    world.runUntilIdle()
    #expect(world.store[deleted] == nil)
    var context = PlanContext(now: world.now, random: PRNG(seed: 2))
    let plan = APIServiceReconciler().reconcile(.everything, in: world.store, context: &context)
    for step in plan.steps { world.apply(step) }
    try expect(world, has: .apiService, as: "apiservices")
  }

  @Test func `an APIService that was given a Service keeps it after a restart`() {
    var world = world(APIServiceReconciler())
    let key = ObjectKey(.apiService, name: "v1beta1.metrics.k8s.io")
    world.edit(key, ["spec", "service"], ["namespace": "kube-system", "name": "metrics-server"])
    world.runUntilIdle()
    var context = PlanContext(now: world.now, random: PRNG(seed: 2))
    let plan = APIServiceReconciler().reconcile(.everything, in: world.store, context: &context)
    #expect(plan.steps.isEmpty && world.store[key]?.json["spec"]?["service"] != nil)
  }

  // MARK: - Addresses

  private func service(_ name: String, _ spec: JSONValue) -> JSONValue {
    [
      "apiVersion": "v1", "kind": "Service",
      "metadata": ["name": .string(name), "namespace": "default"], "spec": spec,
    ]
  }

  @Test func `the ServiceCIDR of an older cluster gains the IPv6 range`() throws {
    var ranges = ServiceRanges()
    ranges.ipv6 = IPRange("fd00:96::/112")
    var world = World([ServiceAddressReconciler(ranges: ranges)])
    world.create([
      "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
      "metadata": ["name": "kubernetes"], "spec": ["cidrs": ["10.96.0.0/16"]],
    ])
    world.runUntilIdle()
    let range = try #require(world.store[ServiceRanges.published])
    #expect(range.json["spec"]?["cidrs"] == ["10.96.0.0/16", "fd00:96::/112"])
  }

  @Test func `every allocated Service address has an IPAddress`() throws {
    var world = world(ServiceAddressReconciler())
    let ports: JSONValue = [["port": 80]]
    world.create(service("web", ["clusterIP": "10.96.0.9", "ports": ports]))
    world.create(service("headless", ["clusterIP": "None", "ports": ports]))
    world.create([
      "apiVersion": "networking.k8s.io/v1", "kind": "IPAddress",
      "metadata": ["name": "192.0.2.1"],
      "spec": ["parentRef": ["resource": "widgets", "name": "mine"]],
    ])
    world.runUntilIdle()
    let key = ObjectKey(.ipAddress, name: "10.96.0.9")
    // This is how kube-apiserver 1.33 shows the IPAddress of its own Service.
    #expect(
      try FreshCluster.normalized(#require(world.store[key])) == [
        "apiVersion": "networking.k8s.io/v1", "kind": "IPAddress",
        "metadata": [
          "name": "10.96.0.9",
          "labels": [
            "ipaddress.kubernetes.io/ip-family": "IPv4",
            "ipaddress.kubernetes.io/managed-by": "ipallocator.k8s.io",
          ],
        ],
        "spec": ["parentRef": ["resource": "services", "namespace": "default", "name": "web"]],
      ])
    #expect(world.store.objects(.ipAddress).count == 2)
    world.delete(key)
    world.runUntilIdle()
    #expect(world.store[key] != nil)
    world.delete(ObjectKey(.service, namespace: "default", name: "web"))
    world.runUntilIdle()
    #expect(world.store.objects(.ipAddress).map(\.meta.name) == ["192.0.2.1"])
    let range = try #require(world.store[ServiceAddressReconciler.range])
    #expect(range.json["spec"]?["cidrs"] == ["10.96.0.0/16"])
    #expect(range.json["status"]?["conditions"]?[0]?["status"] == "True")
  }

  @Test func `a node port is released only if its Service does not exist`() {
    var world = world(ServiceAddressReconciler())
    world.create(service("web", ["type": "NodePort", "ports": [["port": 80, "nodePort": 30001]]]))
    let leaked = StoreKey.allocation(.nodePort, name: "30002")
    let owner = JSONObject([
      .init(name: "namespace", value: "default"), .init(name: "name", value: "gone"),
    ])
    world.apply(WriteStep([.put(leaked, owner, from: nil)]))
    #expect(world.store[leaked] != nil)
    world.runUntilIdle()
    #expect(world.store[leaked] == nil)
    #expect(world.store[.allocation(.nodePort, name: "30001")] != nil)
  }

  @Test func `the kubernetes Service has the API servers as its endpoints`() throws {
    let servers = [6443, 6444].map { APIServerInfo.Endpoint(address: "127.0.0.1", port: $0) }
    var world = world(KubernetesServiceReconciler(endpoints: servers))
    let key = ObjectKey(.endpoints, namespace: "default", name: "kubernetes")
    // A loopback address is only published once a node with that address exists.
    #expect(world.store[key] == nil)
    world.create(["apiVersion": "v1", "kind": "Node", "metadata": ["name": "n1"]])
    world.edit(
      ObjectKey(.node, name: "n1"), ["status", "addresses"],
      [["type": "InternalIP", "address": "127.0.0.1"]])
    world.runUntilIdle()
    func port(_ number: Int64) -> JSONValue {
      [["name": "https", "port": .number(number), "protocol": "TCP"]]
    }
    let addresses: JSONValue = [["ip": "127.0.0.1", "nodeName": "n1"]]
    let endpoints = try #require(world.store[key])
    #expect(
      endpoints.json["subsets"] == [
        ["addresses": addresses, "ports": port(6443)],
        ["addresses": addresses, "ports": port(6444)],
      ])
    #expect(endpoints.meta.labels == ["endpointslice.kubernetes.io/skip-mirror": "true"])
    let slices = world.store.objects(.endpointSlice, in: "default")
    #expect(slices.map(\.meta.name) == ["kubernetes", "kubernetes-6444"])
    #expect(slices.first?.json["ports"] == port(6443))
    #expect(slices.first?.meta.labels == ["kubernetes.io/service-name": "kubernetes"])
    world.delete(key)
    world.delete(ObjectKey(.endpointSlice, namespace: "default", name: "kubernetes"))
    world.runUntilIdle()
    #expect(world.store[key] != nil)
    #expect(world.store.objects(.endpointSlice, in: "default").count == 2)
    #expect(world.rejections.isEmpty)
  }

  @Test func `the request header settings are published for extension API servers`() {
    var info = APIServerInfo()
    (info.proxyCertificates, info.proxyNames) = ("PROXY\n", ["ours"])
    var world = world(AuthenticationTrustReconciler(info))
    let key = AuthenticationTrustReconciler.key
    world.edit(
      key, ["data"],
      ["requestheader-allowed-names": #"["theirs"]"#, "requestheader-group-headers": "broken"])
    world.runUntilIdle()
    let expected: JSONValue = [
      "requestheader-client-ca-file": "PROXY\n",
      "requestheader-allowed-names": #"["theirs","ours"]"#,
      "requestheader-username-headers": #"["X-Remote-User"]"#,
      "requestheader-uid-headers": #"["X-Remote-Uid"]"#,
      "requestheader-group-headers": #"["X-Remote-Group"]"#,
      "requestheader-extra-headers-prefix": #"["X-Remote-Extra-"]"#,
    ]
    #expect(world.store[key]?.json["data"] == expected)
  }

  @Test func `the client CA is published for extension API servers`() throws {
    var info = APIServerInfo()
    info.clientCertificates = "OURS\n"
    var world = world(AuthenticationTrustReconciler(info))
    let key = AuthenticationTrustReconciler.key
    #expect(world.store[key]?.json["data"] == ["client-ca-file": "OURS\n"])
    world.edit(key, ["data"], ["client-ca-file": "THEIRS\n", "more": "1"])
    world.runUntilIdle()
    #expect(
      world.store[key]?.json["data"] == ["client-ca-file": "THEIRS\nOURS\n", "more": "1"])
    // Each certificate starts on a new line.
    world.edit(key, ["data"], ["client-ca-file": "THEIRS"])
    world.runUntilIdle()
    #expect(world.store[key]?.json["data"] == ["client-ca-file": "THEIRS\nOURS\n"])
    world.delete(key)
    world.runUntilIdle()
    #expect(world.store[key] != nil && world.rejections.isEmpty)
  }
}
