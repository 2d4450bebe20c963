import Testing

@testable import APIServerCore

@Suite struct `Parsing a request into RequestInfo` {
  @Test func `a path below a namespace sets the request's namespace`() throws {
    let info = try #require(
      RequestInfo(method: "GET", target: "/apis/apps/v1/namespaces/w/deployments/web/scale"))
    let resource = try #require(info.resource)
    #expect(info.verb == .get)
    #expect(resource.namespace == "w" && resource.name == "web")
    #expect(resource.qualifiedPlural == "deployments/scale")
  }

  @Test func `a Namespace's subresources are not treated as resources in it`() throws {
    let info = try #require(RequestInfo(method: "PUT", target: "/api/v1/namespaces/w/finalize"))
    #expect(info.resource?.plural == "namespaces" && info.resource?.name == "w")
    #expect(info.resource?.subresource == "finalize" && info.resource?.namespace == "")
  }

  @Test func `a query is decoded and turns a list into a watch`() throws {
    let info = try #require(
      RequestInfo(
        method: "GET", target: "/api/v1/pods?watch=true&labelSelector=app%3Dweb&fieldManager=a+b"))
    #expect(info.verb == .watch)
    #expect(info.target["labelSelector"] == "app=web" && info.target["fieldManager"] == "a b")
  }

  /// Python's clients write `True` (apimachinery Convert_Slice_string_To_bool).
  @Test(arguments: [
    ("x=True", true), ("x=true", true), ("x=TRUE", true), ("x=1", true), ("x=", true), ("x", true),
    ("x=yes", true), ("x=False", false), ("x=false", false), ("x=FALSE", false), ("x=0", false),
    ("y=1", nil), ("", nil),
  ])
  func `a boolean query parameter is true unless its value is false or 0`(
    query: String, value: Bool?
  ) throws {
    let target = try #require(APIRequestTarget("/api/v1/pods?\(query)"))
    #expect(target.booleanParameter("x") == value)
  }

  @Test(arguments: [
    ("/api/v1/watch/pods", "", "", "pods"),
    ("/api/v1/watch/namespaces/w/pods", "w", "", "pods"),
    ("/api/v1/watch/namespaces/w/pods/p", "w", "p", "pods"),
    ("/api/v1/watch/namespaces", "", "", "namespaces"),
    ("/api/v1/watch/namespaces/w", "", "w", "namespaces"),
    ("/apis/apps/v1/watch/namespaces/w/deployments/d", "w", "d", "deployments"),
    ("/apis/apps/v1/watch/deployments", "", "", "deployments"),
  ])
  func `the legacy watch paths have the verb watch`(
    path: String, namespace: String, name: String, plural: String
  ) throws {
    let info = try #require(RequestInfo(method: "GET", target: path))
    let resource = try #require(info.resource)
    #expect(info.verb == .watch && resource.isWatchPath)
    #expect(resource.plural == plural && resource.namespace == namespace && resource.name == name)
    #expect(resource.resource != nil)
  }

  @Test(arguments: ["pods", "", "/api/v1/pods/%zz", "/api/v1/pods?x=%ff"])
  func `an invalid target is rejected`(target: String) {
    #expect(RequestInfo(method: "GET", target: target) == nil)
  }
}
