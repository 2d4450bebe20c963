// Written by schema/generate_views.py from schema/views.txt and schema/types.txt. Do not edit.
// swift-format-ignore-file

public import JSON

public enum NetworkingV1 {
  public struct HTTPIngressPath: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var backend: NetworkingV1.IngressBackend { get { .init(json[object: "backend"]) } set { json[object: "backend"] = newValue.json } }
    public var path: String { get { json[string: "path"] } set { json[string: "path"] = newValue } }
    public var pathType: String? { get { json[optionalString: "pathType"] } set { json[optionalString: "pathType"] = newValue } }
  }

  public struct HTTPIngressRuleValue: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var paths: [NetworkingV1.HTTPIngressPath] { get { json[views: "paths", omitsEmpty: false] } set { json[views: "paths", omitsEmpty: false] = newValue } }
  }

  public struct IPAddress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: NetworkingV1.IPAddressSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct IPAddressSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var parentRef: NetworkingV1.ParentReference? { get { json[optionalObject: "parentRef"].map { .init($0) } } set { json[optionalObject: "parentRef"] = newValue?.json } }
  }

  public struct IPBlock: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var cidr: String { get { json[string: "cidr", omitsEmpty: false] } set { json[string: "cidr", omitsEmpty: false] = newValue } }
    public var except: [String] { get { json[strings: "except"] } set { json[strings: "except"] = newValue } }
  }

  public struct Ingress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: NetworkingV1.IngressSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: NetworkingV1.IngressStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct IngressBackend: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var resource: CoreV1.TypedLocalObjectReference? { get { json[optionalObject: "resource"].map { .init($0) } } set { json[optionalObject: "resource"] = newValue?.json } }
    public var service: NetworkingV1.IngressServiceBackend? { get { json[optionalObject: "service"].map { .init($0) } } set { json[optionalObject: "service"] = newValue?.json } }
  }

  public struct IngressLoadBalancerIngress: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hostname: String { get { json[string: "hostname"] } set { json[string: "hostname"] = newValue } }
    public var ip: String { get { json[string: "ip"] } set { json[string: "ip"] = newValue } }
    public var ports: [NetworkingV1.IngressPortStatus] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
  }

  public struct IngressLoadBalancerStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ingress: [NetworkingV1.IngressLoadBalancerIngress] { get { json[views: "ingress"] } set { json[views: "ingress"] = newValue } }
  }

  public struct IngressPortStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var error: String? { get { json[optionalString: "error"] } set { json[optionalString: "error"] = newValue } }
    public var port: Int64 { get { json[int32: "port", omitsEmpty: false] } set { json[int32: "port", omitsEmpty: false] = newValue } }
    public var `protocol`: String { get { json[string: "protocol", omitsEmpty: false] } set { json[string: "protocol", omitsEmpty: false] = newValue } }
  }

  public struct IngressRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var host: String { get { json[string: "host"] } set { json[string: "host"] = newValue } }
    public var http: NetworkingV1.HTTPIngressRuleValue? { get { json[optionalObject: "http"].map { .init($0) } } set { json[optionalObject: "http"] = newValue?.json } }
  }

  public struct IngressServiceBackend: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name", omitsEmpty: false] } set { json[string: "name", omitsEmpty: false] = newValue } }
    public var port: NetworkingV1.ServiceBackendPort { get { .init(json[object: "port"]) } set { json[object: "port"] = newValue.json } }
  }

  public struct IngressSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var defaultBackend: NetworkingV1.IngressBackend? { get { json[optionalObject: "defaultBackend"].map { .init($0) } } set { json[optionalObject: "defaultBackend"] = newValue?.json } }
    public var ingressClassName: String? { get { json[optionalString: "ingressClassName"] } set { json[optionalString: "ingressClassName"] = newValue } }
    public var rules: [NetworkingV1.IngressRule] { get { json[views: "rules"] } set { json[views: "rules"] = newValue } }
    public var tls: [NetworkingV1.IngressTLS] { get { json[views: "tls"] } set { json[views: "tls"] = newValue } }
  }

  public struct IngressStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var loadBalancer: NetworkingV1.IngressLoadBalancerStatus { get { .init(json[object: "loadBalancer"]) } set { json[object: "loadBalancer"] = newValue.json } }
  }

  public struct IngressTLS: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var hosts: [String] { get { json[strings: "hosts"] } set { json[strings: "hosts"] = newValue } }
    public var secretName: String { get { json[string: "secretName"] } set { json[string: "secretName"] = newValue } }
  }

  public struct NetworkPolicy: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: NetworkingV1.NetworkPolicySpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
  }

  public struct NetworkPolicyEgressRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ports: [NetworkingV1.NetworkPolicyPort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
    public var to: [NetworkingV1.NetworkPolicyPeer] { get { json[views: "to"] } set { json[views: "to"] = newValue } }
  }

  public struct NetworkPolicyIngressRule: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var from: [NetworkingV1.NetworkPolicyPeer] { get { json[views: "from"] } set { json[views: "from"] = newValue } }
    public var ports: [NetworkingV1.NetworkPolicyPort] { get { json[views: "ports"] } set { json[views: "ports"] = newValue } }
  }

  public struct NetworkPolicyPeer: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var ipBlock: NetworkingV1.IPBlock? { get { json[optionalObject: "ipBlock"].map { .init($0) } } set { json[optionalObject: "ipBlock"] = newValue?.json } }
    public var namespaceSelector: MetaV1.LabelSelector? { get { json[optionalObject: "namespaceSelector"].map { .init($0) } } set { json[optionalObject: "namespaceSelector"] = newValue?.json } }
    public var podSelector: MetaV1.LabelSelector? { get { json[optionalObject: "podSelector"].map { .init($0) } } set { json[optionalObject: "podSelector"] = newValue?.json } }
  }

  public struct NetworkPolicyPort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var endPort: Int64? { get { json[optionalInt32: "endPort"] } set { json[optionalInt32: "endPort"] = newValue } }
    public var port: IntOrString? { get { json[intOrString: "port"] } set { json[intOrString: "port"] = newValue } }
    public var `protocol`: String? { get { json[optionalString: "protocol"] } set { json[optionalString: "protocol"] = newValue } }
  }

  public struct NetworkPolicySpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var egress: [NetworkingV1.NetworkPolicyEgressRule] { get { json[views: "egress"] } set { json[views: "egress"] = newValue } }
    public var ingress: [NetworkingV1.NetworkPolicyIngressRule] { get { json[views: "ingress"] } set { json[views: "ingress"] = newValue } }
    public var podSelector: MetaV1.LabelSelector { get { .init(json[object: "podSelector"]) } set { json[object: "podSelector"] = newValue.json } }
    public var policyTypes: [String] { get { json[strings: "policyTypes"] } set { json[strings: "policyTypes"] = newValue } }
  }

  public struct ParentReference: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var group: String { get { json[string: "group"] } set { json[string: "group"] = newValue } }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var namespace: String { get { json[string: "namespace"] } set { json[string: "namespace"] = newValue } }
    public var resource: String { get { json[string: "resource"] } set { json[string: "resource"] = newValue } }
  }

  public struct ServiceBackendPort: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var name: String { get { json[string: "name"] } set { json[string: "name"] = newValue } }
    public var number: Int64 { get { json[int32: "number"] } set { json[int32: "number"] = newValue } }
  }

  public struct ServiceCIDR: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var apiVersion: String { get { json[string: "apiVersion", omitsEmpty: false] } set { json[string: "apiVersion", omitsEmpty: false] = newValue } }
    public var kind: String { get { json[string: "kind", omitsEmpty: false] } set { json[string: "kind", omitsEmpty: false] = newValue } }
    public var metadata: MetaV1.ObjectMeta { get { .init(json[object: "metadata"]) } set { json[object: "metadata"] = newValue.json } }
    public var spec: NetworkingV1.ServiceCIDRSpec { get { .init(json[object: "spec"]) } set { json[object: "spec"] = newValue.json } }
    public var status: NetworkingV1.ServiceCIDRStatus { get { .init(json[object: "status"]) } set { json[object: "status"] = newValue.json } }
  }

  public struct ServiceCIDRSpec: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var cidrs: [String] { get { json[strings: "cidrs"] } set { json[strings: "cidrs"] = newValue } }
  }

  public struct ServiceCIDRStatus: ObjectView {
    public var json: JSONObject
    public init(_ json: JSONObject) { self.json = json }
    public var conditions: [AnyKind.Condition] { get { json[views: "conditions"] } set { json[views: "conditions"] = newValue } }
  }
}
