import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `OpenAPI documents` {
  private static func document(_ target: String) throws -> JSONValue {
    let request = APIRequest(method: "GET", target: target)
    let info = try #require(RequestInfo(method: "GET", target: target))
    let moment = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
    let exchange = RequestState(id: RequestID(1), request: request, info: info, arrived: moment)
    let response = try #require(OpenAPIV3Handler.response(exchange))
    return try JSONValue(parsing: response.body)
  }

  @Test func `the root lists every group and version with its hash`() throws {
    let paths = try #require(try Self.document("/openapi/v3")["paths"]?.object)
    #expect(paths.count == 22)
    let apps = paths["apis/apps/v1"]?["serverRelativeURL"]?.string ?? ""
    #expect(apps.hasPrefix("/openapi/v3/apis/apps/v1?hash="))
    _ = try Self.document(apps)
  }

  /// kubectl sends fieldValidation only to a PATCH that lists it (kubectl-wire section 3).
  @Test func `a kind's patch operation lists the fieldValidation parameter`() throws {
    let paths = try #require(try Self.document("/openapi/v3/apis/apps/v1")["paths"]?.object)
    let patches = paths.members.compactMap { $0.value["patch"] }.filter {
      $0["x-kubernetes-group-version-kind"]?["kind"] == "Deployment"
    }
    #expect(!patches.isEmpty)
    for patch in patches {
      let names = patch["parameters"]?.array?.compactMap { $0["name"]?.string } ?? []
      #expect(names.contains("fieldValidation"))
    }
  }

  @Test func `every reference resolves to a schema in the same document`() throws {
    for version in GroupVersion.published {
      let path = version.group.isEmpty ? "api/v1" : "apis/\(version.name)"
      let document = try Self.document("/openapi/v3/\(path)")
      let schemas = try #require(document["components"]?["schemas"]?.object)
      let text = document.text()
      var found = 0
      for part in text.split(separator: "\"#/components/schemas/").dropFirst() {
        let name = String(part.prefix { $0 != "\"" })
        #expect(schemas[name] != nil, "\(path): \(name)")
        found += 1
      }
      #expect(found > 0)
    }
  }

  /// The expected values are from a real server's types.json, in OpenAPI notation.
  @Test func `schemas include merge keys and list types`() throws {
    let schemas = try Self.document("/openapi/v3/api/v1")["components"]?["schemas"]
    let spec = schemas?["io.k8s.api.core.v1.PodSpec"]?["properties"]
    #expect(spec?["containers"]?["x-kubernetes-list-type"] == "map")
    #expect(spec?["containers"]?["x-kubernetes-list-map-keys"] == ["name"])
    #expect(spec?["containers"]?["x-kubernetes-patch-merge-key"] == "name")
    #expect(spec?["containers"]?["x-kubernetes-patch-strategy"] == "merge")
    #expect(spec?["nodeSelector"]?["x-kubernetes-map-type"] == "atomic")
    let pod = schemas?["io.k8s.api.core.v1.Pod"]
    #expect(pod?["x-kubernetes-group-version-kind"]?[0]?["kind"] == "Pod")
    #expect(
      pod?["properties"]?["spec"]?["allOf"]?[0]?["$ref"]
        == "#/components/schemas/io.k8s.api.core.v1.PodSpec")
  }

  /// Clients cache it without revalidation (kube-openapi handler3).
  @Test func `a document requested by its hash can be cached for a year`() throws {
    func fields(_ target: String) throws -> HeaderFields {
      let info = try #require(RequestInfo(method: "GET", target: target))
      let moment = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
      let exchange = RequestState(
        id: RequestID(1), request: APIRequest(method: "GET", target: target), info: info,
        arrived: moment)
      return try #require(OpenAPIV3Handler.response(exchange)).fields
    }
    let apps = try #require(
      try Self.document("/openapi/v3")["paths"]?["apis/apps/v1"]?["serverRelativeURL"]?.string)
    let kept = try fields(apps)
    #expect(kept["cache-control"] == "public, immutable")
    #expect(kept["date"] == "Thu, 01 Jan 1970 00:00:00 GMT")
    #expect(kept["expires"] == "Fri, 01 Jan 1971 00:00:00 GMT")
    for target in ["/openapi/v3/apis/apps/v1", "/openapi/v3/apis/apps/v1?hash=another"] {
      #expect(try fields(target)["expires"] == nil)
      #expect(try fields(target)["cache-control"] == "no-cache, private")
    }
  }

  @Test func `a document that the client already has is not sent again`() throws {
    var request = APIRequest(method: "GET", target: "/openapi/v3/api/v1")
    let info = try #require(RequestInfo(method: "GET", target: "/openapi/v3/api/v1"))
    let moment = ClockReading(instant: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
    let first = try #require(
      OpenAPIV3Handler.response(
        RequestState(id: RequestID(1), request: request, info: info, arrived: moment)))
    request.fields.append("if-none-match", try #require(first.fields["etag"]))
    let second = try #require(
      OpenAPIV3Handler.response(
        RequestState(id: RequestID(2), request: request, info: info, arrived: moment)))
    #expect(first.status == .ok && second.status == .notModified && second.body.isEmpty)
  }
}
