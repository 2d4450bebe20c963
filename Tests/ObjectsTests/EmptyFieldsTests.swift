import Base
import JSON
import Testing

@testable import Objects

/// The expected values are what Go's encoding/json writes for Kubernetes' types, according to their
/// tags.
@Suite struct `Empty fields` {
  private func dropped(_ text: String, _ kind: Kind) throws -> JSONValue {
    let object = try #require(try JSONValue(parsing: Bytes(text)).object)
    return .object(EmptyFieldRemover.removingEmptyFields(from: object, of: kind))
  }

  @Test(arguments: [
    (#"{"spec":{"nodeSelector":{},"tolerations":[],"hostNetwork":false}}"#, #"{"spec":{}}"#),
    (
      #"{"spec":{"containers":[{"name":"c","env":[{"name":"A","value":""}],"args":[],"tty":false}]}}"#,
      #"{"spec":{"containers":[{"name":"c","env":[{"name":"A"}]}]}}"#
    ),
    (
      #"{"metadata":{"labels":{},"annotations":{"a":""}}}"#,
      #"{"metadata":{"annotations":{"a":""}}}"#
    ),
  ])
  func `empty fields with omitempty are removed`(text: String, expected: String) throws {
    #expect(try dropped(text, .pod) == JSONValue(parsing: Bytes(expected)))
  }

  @Test(arguments: [
    #"{"spec":{"volumes":[{"name":"v","emptyDir":{}}],"securityContext":{}}}"#,
    #"{"spec":{"containers":[{"name":"","resources":{}}],"priority":0,"enableServiceLinks":false}}"#,
    #"{"spec":{"affinity":{"podAntiAffinity":{}}},"status":{"startTime":"2024-01-02T03:04:05Z"}}"#,
    #"{"zz":{"unknown":[]}}"#,
  ])
  func `fields that distinguish empty from missing are kept`(text: String) throws {
    #expect(try dropped(text, .pod) == JSONValue(parsing: Bytes(text)))
  }

  @Test func `an empty selector of a network policy is kept, because it selects everything`() throws
  {
    let text = #"{"spec":{"podSelector":{},"ingress":[{"from":[{"namespaceSelector":{}}]}]}}"#
    #expect(try dropped(text, .networkPolicy) == JSONValue(parsing: Bytes(text)))
  }

  @Test func `the schemas of custom resources keep their empty defaults`() throws {
    let kind = try #require(Kind.storedKind(plural: "customresourcedefinitions"))
    let schema = { (inner: String) in
      #"{"spec":{"versions":[{"name":"v1","served":false,"storage":true,"schema":"#
        + #"{"openAPIV3Schema":{"type":"object","properties":{"a":"# + inner + "}}}}]}}"
    }
    let kept = #"{"type":"array","default":[],"items":{"type":"string","default":""}}"#
    let text = schema(kept)
    #expect(try dropped(text, kind) == JSONValue(parsing: Bytes(text)))
    let full = schema(
      #"{"type":"array","default":[],"required":[],"nullable":false,"#
        + #""items":{"type":"string","default":"","enum":[]}}"#)
    #expect(try dropped(full, kind) == JSONValue(parsing: Bytes(text)))
  }
}
