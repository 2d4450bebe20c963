import HTTP
import Registry
import Schemas
import Base
import JSON
import Objects
import ReconcilerKit

/// The API request that reads a custom or external metric: from an adapter if one is registered,
/// and otherwise from the monitoring add-on.
struct MetricSource {
  let path: String
  private let isAdapter: Bool

  enum MetricSubject {
    case pods(LabelSelector)
    case object(AutoscalingV2.CrossVersionObjectReference)
    case external
  }

  struct Failure: Error {
    let text: String
  }

  private static let monitor =
    "/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy"

  init(
    _ metric: AutoscalingV2.MetricIdentifier, of subject: MetricSubject, in namespace: String,
    _ view: ClusterView
  ) throws(Failure) {
    let apis =
      if case .external = subject { ["v1beta1.external"] } else {
        ["v1beta2.custom", "v1beta1.custom"]
      }
    let registered = apis.first {
      view[ObjectKey(.apiService, name: "\($0).metrics.k8s.io")] != nil
    }
    guard let api = registered else {
      guard view[ObjectKey(.namespace, name: "keelson-monitoring")] != nil else {
        throw Failure(
          text:
            "there is no source of metrics; run 'keelson addon enable monitoring', or install a metrics adapter"
        )
      }
      let query = try Self.prometheusQuery(metric, of: subject, in: namespace)
      path = "\(Self.monitor)/api/v1/query?query=\(PercentEncoding.encoded(query))"
      isAdapter = false
      return
    }
    let parts = api.split(byte: ".")
    let base = "/apis/\(parts[1]).metrics.k8s.io/\(parts[0])/namespaces/\(namespace)/"
    (path, isAdapter) = (base + (try Self.adapterPath(metric, of: subject, view)), true)
  }

  private static func adapterPath(
    _ metric: AutoscalingV2.MetricIdentifier, of subject: MetricSubject, _ view: ClusterView
  ) throws(Failure) -> String {
    let encoded = PercentEncoding.encoded
    guard let selector = metric.selector.map({ try? LabelSelector(json: $0.value) }) ?? .everything
    else { throw Failure(text: "the metric's selector is invalid") }
    let (name, labels) = (encoded(metric.name), encoded(selector.description))
    switch subject {
    case .external: return "\(name)?labelSelector=\(labels)"
    case .pods(let pods):
      return
        "pods/*/\(name)?labelSelector=\(encoded(pods.description))&metricLabelSelector=\(labels)"
    case .object(let object) where object.kind == "Namespace":
      return "metrics/\(name)?metricLabelSelector=\(labels)"
    case .object(let object):
      let version = object.apiVersion.isEmpty ? "v1" : object.apiVersion
      guard let kind = view.types.table.resource(apiVersion: version, kind: object.kind)?.kind
      else { throw Failure(text: "the kind \(object.kind) does not exist in \(version)") }
      return "\(kind.qualifiedPlural)/\(encoded(object.name))/\(name)?metricLabelSelector=\(labels)"
    }
  }

  /// Returns a query for the gauge NAME, or else for the rate of the counter NAME_total. It reads
  /// no series of other namespaces.
  private static func prometheusQuery(
    _ metric: AutoscalingV2.MetricIdentifier, of subject: MetricSubject, in namespace: String
  ) throws(Failure) -> String {
    func validatedIdentifier(_ name: String) throws(Failure) -> String {
      let isValid =
        name.first?.isNumber == false
        && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "_:".contains($0)) }
      guard isValid else {
        throw Failure(text: "\(GoStringFormatting.quoted(name)) is not a Prometheus name")
      }
      return name
    }
    func labelMatcher(_ name: String, _ relation: String, _ values: [String]) throws(Failure)
      -> String
    {
      let patterns = values.map {
        $0.map { $0.isASCII && !$0.isLetter && !$0.isNumber ? "\\\($0)" : "\($0)" }.joined()
      }
      return try validatedIdentifier(name) + relation
        + GoStringFormatting.quoted(patterns.joined(separator: "|"))
    }
    var (matchers, grouping) = ([try labelMatcher("namespace", "=~", [namespace])], "")
    switch subject {
    case .pods: grouping = " by (pod) "
    case .external: matchers = [try labelMatcher("namespace", "=~", [namespace, ""])]
    case .object(let object) where object.kind == "Namespace": break
    case .object(let object):
      matchers.append(try labelMatcher(object.kind.lowercased(), "=~", [object.name]))
    }
    for (name, value) in metric.selector?.matchLabels.entries ?? [] {
      matchers.append(try labelMatcher(name, "=~", [value]))
    }
    for term in metric.selector?.matchExpressions ?? [] {
      // Prometheus treats an absent label as empty.
      let isEqual = term.operator == "In" || term.operator == "DoesNotExist"
      matchers.append(try labelMatcher(term.key, isEqual ? "=~" : "!~", term.values))
    }
    let name = try validatedIdentifier(metric.name)
    let labels = "{" + matchers.joined(separator: ",") + "}"
    return "sum\(grouping)(\(name)\(labels) or rate(\(name)_total\(labels)[2m]))"
  }

  /// Returns the values in thousandths, by the name of their pod or object.
  func metricValuesInMilliUnits(in outcome: PodMetricsResponse.Outcome) throws(Failure) -> [String:
    Int128]
  {
    guard case .measured(_, let documents) = outcome, let document = documents[path] else {
      throw Failure(text: "the metric was not read")
    }
    guard let items = (isAdapter ? document["items"] : document["data"]?["result"])?.array else {
      throw Failure(text: document["message"]?.string ?? "the response has no items")
    }
    var values: [String: Int128] = [:]
    for item in items {
      let sample = item["value"]?.array?.last?.string.flatMap { Double($0) }
      let milli =
        isAdapter
        ? Quantity(json: item["value"])?.milliValue
        : sample.flatMap { Int64(exactly: ($0 * 1000).rounded()) }
      guard let milli else { continue }
      let name = isAdapter ? item["describedObject"]?["name"] : item["metric"]?["pod"]
      values[name?.string ?? "", default: 0] += Int128(milli)
    }
    guard !values.isEmpty else { throw Failure(text: "no values were returned") }
    return values
  }
}
