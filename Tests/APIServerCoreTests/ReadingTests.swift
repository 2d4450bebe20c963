import Base
import EtcdAPI
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

extension APIHarness {
  /// Creates a namespace with the ConfigMaps `m0`, `m1`, ..., which have alternating labels.
  convenience init(namespace: String, maps: Int) {
    self.init()
    send(
      "POST", "/api/v1/namespaces",
      body: ["apiVersion": "v1", "kind": "Namespace", "metadata": ["name": .string(namespace)]])
    for number in 0..<maps { put(map: number, in: namespace) }
    runUntilIdle()
  }

  /// Writes directly to the store, so that read tests do not depend on the write path.
  @discardableResult
  func put(
    map number: Int, in namespace: String = "w", color: String? = nil, data: String = "1"
  ) -> Int64 {
    let color = color ?? (number % 2 == 0 ? "red" : "blue")
    let value: JSONValue = [
      "apiVersion": "v1", "data": ["a": .string(data)], "kind": "ConfigMap",
      "metadata": [
        "name": .string("m\(number)"), "namespace": .string(namespace),
        "uid": .string("u\(number)"), "labels": ["color": .string(color)],
        "creationTimestamp": "2024-01-02T03:04:00Z",
      ],
    ]
    store.put(Bytes("/registry/configmaps/\(namespace)/m\(number)"), Bytes(value.text()))
    return store.revision
  }

  func delete(map number: Int, in namespace: String = "w") -> Int64 {
    store.delete(Bytes("/registry/configmaps/\(namespace)/m\(number)"))
    return store.revision
  }
}

extension JSONValue {
  var names: [String] {
    (self["items"]?.array ?? []).compactMap { $0["metadata"]?["name"]?.string }
  }
  var resourceVersion: String? { self["metadata"]?["resourceVersion"]?.string }
}

private let maps = "/api/v1/namespaces/w/configmaps"

@Suite struct `Reads of one object` {
  @Test func `a get returns the stored fields with the resourceVersion`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let response = harness.send("GET", "\(maps)/m1")
    #expect(response.code == 200 && response.fields["content-type"] == "application/json")
    #expect(response.json["kind"] == "ConfigMap" && response.json["apiVersion"] == "v1")
    #expect(
      response.json.resourceVersion
        == "\(harness.store["/registry/configmaps/w/m1"]?.modRevision ?? 0)")
    #expect(response.json["data"]?["a"] == "1")
    #expect(
      response.body.text.hasPrefix("{\"kind\":\"ConfigMap\",\"apiVersion\":\"v1\",\"metadata\":"))
  }

  @Test func `a get without a resourceVersion reflects every write even if the cache lags`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    harness.server.holdsDeliveries = true
    harness.put(map: 0, data: "2")
    #expect(harness.send("GET", "\(maps)/m0").json["data"]?["a"] == "2")
    // resourceVersion 0 reads from the cache.
    #expect(harness.send("GET", "\(maps)/m0?resourceVersion=0").json["data"]?["a"] == "1")
  }

  /// One read is in flight at a time. It serves all requests that arrived before it started.
  @Test func `gets without a resourceVersion share one store read`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let server = harness.server
    let before = server.calls.count
    server.holds = { _ in true }
    let gets = (0..<3).map { server.begin("GET", "\(maps)/m\($0)") }
    #expect(server.calls.count == before + 1)
    server.holds = { _ in false }
    server.release()
    #expect(server.calls.count == before + 2)
    for (number, id) in gets.enumerated() {
      #expect(server.responses[id]?.json["metadata"]?["name"]?.string == "m\(number)")
    }
  }

  /// The changes may arrive after the read response that reports their revision, in the same step.
  @Test(arguments: [false, true])
  func `a get needs no second read if the cache catches up at once`(isChangeFirst: Bool) throws {
    let harness = APIHarness(namespace: "w", maps: 1)
    let server = harness.server
    server.holdsDeliveries = true
    harness.put(map: 0, data: "2")
    server.holds = { _ in true }
    let before = server.calls.count
    let id = server.begin("GET", "\(maps)/m0")
    server.holds = { _ in false }
    server.completeHeldCalls(andDeliver: isChangeFirst ? .before : .after)
    #expect(server.responses[id]?.json["data"]?["a"] == "2")
    // The object itself was not read.
    #expect(server.calls.count == before + 1)
  }

  @Test func `a get returns 404 for an object that another API server deleted`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    harness.server.holdsDeliveries = true
    harness.store.delete("/registry/configmaps/w/m0")
    #expect(harness.send("GET", "\(maps)/m0").code == 404)
    harness.server.holdsDeliveries = false
    #expect(harness.send("GET", "\(maps)/m0").code == 404)
  }

  @Test func `a get waits for a revision that another API server returned`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    harness.server.holdsDeliveries = true
    let revision = harness.put(map: 0, data: "2")
    let read = harness.begin("GET", "\(maps)/m0?resourceVersion=\(revision)")
    #expect(harness.server.responses[read] == nil)
    harness.server.holdsDeliveries = false
    harness.runUntilIdle()
    #expect(harness.server.responses[read]?.json["data"]?["a"] == "2")
  }

  @Test(arguments: [
    ("application/json", "application/json", "{\"kind\":\"ConfigMap\""),
    ("*/*", "application/json", "{\"kind\":\"ConfigMap\""),
    ("application/yaml", "application/yaml", "kind: ConfigMap\n"),
    ("application/json;q=0.1, application/yaml", "application/yaml", "kind: ConfigMap\n"),
    (
      "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io", "application/json",
      "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"meta.k8s.io/v1\",\"metadata\":{"
    ),
    (
      "application/json;as=Table;v=v2;g=meta.k8s.io,application/json;as=Table;v=v1beta1;"
        + "g=meta.k8s.io,application/json", "application/json",
      "{\"kind\":\"Table\",\"apiVersion\":\"meta.k8s.io/v1beta1\",\"metadata\":{"
    ),
  ])
  func `a get responds in the format that the client accepts`(
    accept: String, type: String, start: String
  ) {
    let harness = APIHarness(namespace: "w", maps: 1)
    let response = harness.send("GET", "\(maps)/m0", fields: ["accept": Bytes(accept)])
    #expect(response.fields["content-type"] == Bytes(type))
    #expect(response.body.text.hasPrefix(start), "\(response.body)")
  }

  /// See validation.md, "Media types, patches, query options".
  @Test(arguments: [
    (
      "image/png", maps + "/m0",
      "406: Not Acceptable\n\nAvailable representations: application/json, application/yaml, "
        + "application/vnd.kubernetes.protobuf"
    ),
    (
      "text/html", maps,
      "406: Not Acceptable\n\nAvailable representations: application/json, application/yaml, "
        + "application/vnd.kubernetes.protobuf, application/json;stream=watch, "
        + "application/vnd.kubernetes.protobuf;stream=watch"
    ),
    (
      "application/json;as=Table;v=v1beta2;g=meta.k8s.io", maps,
      "only the following media types are accepted: application/json, application/yaml, "
        + "application/vnd.kubernetes.protobuf"
    ),
    (
      "application/json;as=Nope;v=v1;g=meta.k8s.io", maps,
      "only the following media types are accepted: application/json, application/yaml, "
        + "application/vnd.kubernetes.protobuf"
    ),
  ])
  func `a get in an unsupported format returns 406`(accept: String, target: String, message: String)
  {
    let harness = APIHarness(namespace: "w", maps: 1)
    let response = harness.send("GET", target, fields: ["accept": Bytes(accept)])
    #expect(response.code == 406 && response.json["reason"] == "NotAcceptable")
    #expect(response.json["message"]?.string == message)
  }

  @Test func `a get is indented for interactive clients`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    for response in [
      harness.send("GET", "\(maps)/m0?pretty=true"),
      harness.send("GET", "\(maps)/m0", fields: ["user-agent": "curl/8.5.0"]),
    ] {
      #expect(response.body.text.hasPrefix("{\n  \"kind\": \"ConfigMap\",\n"))
    }
  }

  @Test func `a Scale is served as an object and as a table`() {
    let harness = APIHarness(namespace: "w", maps: 0)
    let value: JSONValue = [
      "apiVersion": "apps/v1", "kind": "Deployment",
      "metadata": [
        "name": "web", "namespace": "w", "uid": "u", "creationTimestamp": "2024-01-02T03:04:00Z",
      ],
      "spec": ["replicas": 3, "selector": ["matchLabels": ["app": "web"]]],
      "status": ["replicas": 2],
    ]
    harness.store.put("/registry/deployments/w/web", Bytes(value.text()))
    let path = "/apis/apps/v1/namespaces/w/deployments/web/scale"
    let scale = harness.send("GET", path).json
    #expect(scale["kind"] == "Scale" && scale["apiVersion"] == "autoscaling/v1")
    #expect(scale["spec"]?["replicas"] == 3 && scale["status"]?["selector"] == "app=web")
    #expect(scale.resourceVersion == "\(harness.store.revision)")
    let table = harness.send("GET", path, fields: ["accept": .table]).json
    #expect(
      table["columnDefinitions"]?.array?.compactMap { $0["name"]?.string }
        == ["Name", "Desired", "Available", "Age"])
    #expect(table["rows"]?[0]?["cells"]?.array?.prefix(3) == ["web", 3, 2])
  }
}

extension Bytes {
  /// The Accept header that kubectl sends for tables (kubectl-wire.md section 0).
  static let table = Bytes(
    "application/json;as=Table;v=v1;g=meta.k8s.io,"
      + "application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json")
}

@Suite struct `Lists` {
  @Test func `a list returns all objects at the revision of the cache`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let list = harness.send("GET", maps).json
    #expect(list["kind"] == "ConfigMapList" && list["apiVersion"] == "v1")
    #expect(list.resourceVersion == "\(harness.store.revision)")
    #expect(list.names == ["m0", "m1", "m2"])
    // List items have no kind.
    #expect(list["items"]?[0]?["kind"] == nil && list["items"]?[0]?["apiVersion"] == nil)
    #expect(list["items"]?[0]?["data"]?["a"] == "1")
    #expect(harness.send("GET", "/api/v1/configmaps").json.names == list.names)
    #expect(harness.send("GET", "/api/v1/namespaces/none/configmaps").json["items"] == [])
  }

  @Test func `a list reflects a write that another API server acknowledged`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    harness.server.holdsDeliveries = true
    harness.put(map: 7)
    let list = harness.begin("GET", maps)
    #expect(harness.server.responses[list] == nil)
    harness.server.holdsDeliveries = false
    harness.runUntilIdle()
    #expect(harness.server.responses[list]?.json.names == ["m0", "m7"])
  }

  @Test(arguments: [
    ("labelSelector=color%3Dred", ["m0", "m2"]), ("labelSelector=color!%3Dred", ["m1", "m3"]),
    ("labelSelector=color+in+(blue),color", ["m1", "m3"]), ("labelSelector=!color", []),
    ("fieldSelector=metadata.name%3Dm2", ["m2"]),
    ("fieldSelector=metadata.name%3D%3Dm2,metadata.namespace%3Dw", ["m2"]),
    ("fieldSelector=metadata.name!%3Dm2&labelSelector=color%3Dred", ["m0"]),
    ("fieldSelector=metadata.name%3Dnone", []), ("fieldSelector=metadata.namespace%3Dx", []),
  ])
  func `a list returns only the objects that its selectors match`(query: String, names: [String]) {
    let harness = APIHarness(namespace: "w", maps: 4)
    #expect(harness.send("GET", "\(maps)?\(query)").json.names == names)
    #expect(harness.send("GET", "/api/v1/configmaps?\(query)").json.names == names)
  }

  @Test func `all pages of a list are at one revision`() {
    let harness = APIHarness(namespace: "w", maps: 5)
    let first = harness.send("GET", "\(maps)?limit=2").json
    let revision = harness.store.revision
    #expect(first.names == ["m0", "m1"] && first["metadata"]?["remainingItemCount"] == 3)
    harness.put(map: 2, data: "changed")
    harness.put(map: 9)
    _ = harness.delete(map: 3)
    let token = first["metadata"]?["continue"]?.string ?? ""
    let second = harness.send("GET", "\(maps)?limit=2&continue=\(token)").json
    #expect(second.names == ["m2", "m3"] && second["items"]?[0]?["data"]?["a"] == "1")
    #expect(second.resourceVersion == "\(revision)")
    #expect(second["metadata"]?["remainingItemCount"] == 1)
    let last = harness.send(
      "GET", "\(maps)?limit=2&continue=\(second["metadata"]?["continue"]?.string ?? "")"
    ).json
    #expect(last.names == ["m4"] && last["metadata"]?["continue"] == nil)
    #expect(last["metadata"]?["remainingItemCount"] == nil)
  }

  @Test func `a paginated list across namespaces with selectors returns each object once`() {
    let harness = APIHarness(namespace: "w", maps: 7)
    for number in 0..<6 { harness.put(map: number, in: "x") }
    var names: [String] = []
    var query = "limit=2&labelSelector=color%3Dred"
    while true {
      let page = harness.send("GET", "/api/v1/configmaps?\(query)").json
      #expect(page["metadata"]?["remainingItemCount"] == nil)
      names += (page["items"]?.array ?? []).map {
        "\($0["metadata"]?["namespace"]?.string ?? "")/\($0["metadata"]?["name"]?.string ?? "")"
      }
      guard let token = page["metadata"]?["continue"]?.string else { break }
      query = "limit=2&labelSelector=color%3Dred&continue=\(token)"
      #expect(names.count <= 7)
      guard names.count <= 7 else { break }
    }
    #expect(names == ["w/m0", "w/m2", "w/m4", "w/m6", "x/m0", "x/m2", "x/m4"])
  }

  @Test func `an expired continue token gets a 410 with a new token for the remaining items`() {
    let harness = APIHarness(namespace: "w", maps: 4)
    let first = harness.send("GET", "\(maps)?limit=2").json
    harness.put(map: 8)
    harness.store.compact(harness.store.revision)
    let token = first["metadata"]?["continue"]?.string ?? ""
    let gone = harness.send("GET", "\(maps)?limit=2&continue=\(token)")
    #expect(gone.code == 410 && gone.json["reason"] == "Expired")
    #expect(
      gone.json["message"]?.string
        == "The provided continue parameter is too old to display a consistent list result. "
        + "You can start a new list without the continue parameter, or use the continue "
        + "token in this response to retrieve the remainder of the results. Continuing with "
        + "the provided token results in an inconsistent list - objects that were created, "
        + "modified, or deleted between the time the first chunk was returned and now may "
        + "show up in the list."
    )
    let next = gone.json["metadata"]?["continue"]?.string ?? ""
    let rest = harness.send("GET", "\(maps)?limit=5&continue=\(next)").json
    #expect(rest.names == ["m2", "m3", "m8"])
  }

  @Test func `a list at an exact revision is read from the store`() {
    let harness = APIHarness(namespace: "w", maps: 3)
    let revision = harness.store.revision
    _ = harness.delete(map: 0)
    let query = "\(maps)?resourceVersion=\(revision)&resourceVersionMatch=Exact"
    let list = harness.send("GET", query).json
    #expect(list.names == ["m0", "m1", "m2"] && list.resourceVersion == "\(revision)")
    let newer = harness.send("GET", "\(maps)?resourceVersion=\(revision)").json
    #expect(newer.names == ["m1", "m2"])
    harness.store.compact(harness.store.revision)
    let gone = harness.send("GET", query)
    #expect(gone.code == 410 && gone.json["reason"] == "Expired")
    #expect(gone.json["message"] == "The resourceVersion for the provided list is too old.")
  }

  @Test func `a list at a future revision waits up to three seconds`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    let revision = harness.store.revision
    let never = harness.begin("GET", "\(maps)?resourceVersion=99999999")
    let soon = harness.begin("GET", "\(maps)?resourceVersion=\(revision + 1)")
    #expect(harness.server.responses[never] == nil && harness.server.responses[soon] == nil)
    harness.put(map: 1)
    harness.runUntilIdle()
    #expect(harness.server.responses[soon]?.json.names == ["m0", "m1"])
    harness.advance(.seconds(4))
    let response = harness.server.responses[never]
    #expect(response?.code == 504 && response?.json["reason"] == "Timeout")
    #expect(
      response?.json["message"]?.string
        == "Timeout: Too large resource version: 99999999, current: \(revision + 1)")
    #expect(response?.json["details"]?["retryAfterSeconds"] == 1)
    #expect(
      response?.json["details"]?["causes"] == [
        ["reason": "ResourceVersionTooLarge", "message": "Too large resource version"]
      ])
    // The store is not polled repeatedly for a revision that it does not have.
    #expect(harness.server.calls.count < 20)
  }

  /// See validation.md, "Media types, patches, query options".
  @Test(arguments: [
    ("fieldSelector=spec.zz%3Da", 400, "BadRequest", "field label not supported: spec.zz"),
    ("fieldSelector=a", 400, "BadRequest", "invalid selector: 'a'; can't understand 'a'"),
    (
      "labelSelector=%3D", 400, "BadRequest",
      "unable to parse requirement: found '=', expected: identifier"
    ),
    (
      "labelSelector=a+b", 400, "BadRequest",
      "unable to parse requirement: found 'b', expected: in, notin, =, ==, !=, gt, lt"
    ),
    ("limit=x", 400, "BadRequest", "strconv.ParseInt: parsing \"x\": invalid syntax"),
    (
      "resourceVersion=x", 400, "BadRequest",
      "invalid resource version: resourceVersion: Invalid value: \"x\": strconv.ParseUint: "
        + "parsing \"x\": invalid syntax"
    ),
    (
      "resourceVersionMatch=NotOlderThan", 422, "Invalid",
      "ListOptions.meta.k8s.io \"\" is invalid: resourceVersionMatch: Forbidden: "
        + "resourceVersionMatch is forbidden unless resourceVersion is provided"
    ),
    (
      "resourceVersionMatch=Exact&resourceVersion=0", 422, "Invalid",
      "ListOptions.meta.k8s.io \"\" is invalid: resourceVersionMatch: Forbidden: "
        + "resourceVersionMatch \"exact\" is forbidden for resourceVersion \"0\""
    ),
    (
      "sendInitialEvents=true", 422, "Invalid",
      "ListOptions.meta.k8s.io \"\" is invalid: sendInitialEvents: Forbidden: "
        + "sendInitialEvents is forbidden for list"
    ),
    (
      "watch=true&sendInitialEvents=true", 422, "Invalid",
      "ListOptions.meta.k8s.io \"\" is invalid: resourceVersionMatch: Forbidden: "
        + "sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"
    ),
    (
      "watch=true&resourceVersion=x", 500, "",
      "resourceVersion: Invalid value: \"x\": strconv.ParseUint: parsing \"x\": invalid syntax"
    ),
  ])
  func `an invalid list query is rejected`(
    query: String, code: Int, reason: String, message: String
  ) {
    let harness = APIHarness(namespace: "w", maps: 1)
    let response = harness.send("GET", "/api/v1/pods?\(query)")
    #expect(response.code == code && (response.json["reason"]?.string ?? "") == reason)
    #expect(response.json["message"]?.string == message)
  }

  @Test func `a list ignores allowWatchBookmarks`() {
    let harness = APIHarness(namespace: "w", maps: 1)
    #expect(harness.send("GET", "\(maps)?allowWatchBookmarks=true").code == 200)
  }

  @Test func `a list is served as a table for kubectl`() {
    let harness = APIHarness(namespace: "w", maps: 2)
    let table = harness.send("GET", "\(maps)?limit=500", fields: ["accept": .table]).json
    #expect(table["kind"] == "Table" && table["apiVersion"] == "meta.k8s.io/v1")
    #expect(table.resourceVersion == "\(harness.store.revision)")
    // See columns.json, configmaps.
    #expect(
      table["columnDefinitions"]?.array?.compactMap { $0["name"]?.string }
        == ["Name", "Data", "Age"])
    #expect(table["rows"]?[0]?["cells"] == ["m0", 1, "5s"])
    #expect(table["rows"]?[1]?["object"]?["kind"] == "PartialObjectMetadata")
    #expect(table["rows"]?[1]?["object"]?["metadata"]?["namespace"] == "w")
    let empty = harness.send(
      "GET", "/api/v1/namespaces/none/configmaps", fields: ["accept": .table]
    ).json
    #expect(empty["rows"] == [] && empty["columnDefinitions"]?.array?.count == 3)
  }

  @Test(arguments: [("Object", true, true), ("Metadata", true, false), ("None", false, false)])
  func `table rows contain the object data that includeObject requests`(
    include: String, hasObject: Bool, hasData: Bool
  ) {
    let harness = APIHarness(namespace: "w", maps: 1)
    let row = harness.send(
      "GET", "\(maps)?includeObject=\(include)", fields: ["accept": .table]
    ).json["rows"]?[0]
    #expect((row?["object"] != nil) == hasObject)
    #expect((row?["object"]?["data"] != nil) == hasData)
  }

  @Test func `a list has the same content in every format`() throws {
    let harness = APIHarness(namespace: "w", maps: 3)
    let plain = harness.send("GET", maps).json
    #expect(harness.send("GET", "\(maps)?pretty=1").json == plain)
    let yaml = harness.send("GET", maps, fields: ["accept": "application/yaml"])
    #expect(try YAMLDocument.documents(in: yaml.body).map(\.value) == [plain])
    let nothing = harness.send("GET", "/api/v1/secrets?pretty=1").json
    #expect(nothing["items"] == [])
    let none = harness.send("GET", "/api/v1/secrets", fields: ["accept": "application/yaml"])
    #expect(try YAMLDocument.documents(in: none.body).map(\.value) == [nothing])
  }

  @Test func `a large list is sent in chunks and waits for a slow client`() {
    let harness = APIHarness(namespace: "w", maps: 300)
    let list = harness.begin("GET", maps)
    #expect(harness.server.heads[list]?.code == 200)
    let complete = harness.server.completeResponse(list)
    #expect(complete?.json.names.count == 300)
    #expect((harness.server.bodies[list]?.count ?? 0) >= 3)
  }

  @Test func `a large list is aborted if its client stops reading`() {
    let harness = APIHarness(namespace: "w", maps: 300)
    let list = harness.server.beginUnread(.get("\(maps)?resourceVersion=0"))
    let slow = harness.server.beginUnread(.get("\(maps)?resourceVersion=0"))
    harness.advance(.seconds(29))
    #expect(harness.server.bodies[list]?.count == 1 && harness.server.core.requestCount == 2)
    harness.server.inject(.writable(slow))
    #expect(harness.server.completeResponse(slow)?.json.names.count == 300)
    harness.advance(.seconds(2))
    #expect(harness.server.aborted == [list] && harness.server.core.requestCount == 0)
    #expect(harness.server.bodies[list]?.count == 1)
  }
}
