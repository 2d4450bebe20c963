import Base
import HTTP
import JSON
import NetworkModel
import ObjectRules
import Objects
import ReconcilerKit

/// Describes how Keelson serves an Ingress differently from ingress-nginx with its default
/// configuration and with snippets and passthrough allowed, for `keelson plan` and `keelson why`.
///
/// A missing Service or Secret is no difference, so exported Ingresses can be checked alone.
enum NginxDifferences {
  static let classAdvice =
    "'keelson up --ingress all --ingress-class nginx' creates it with the defaults of ingress-nginx"
  static let rejectionPrefix = "it is not served: "

  private static let nginxController = "k8s.io/ingress-nginx"
  private static let countMax = 10

  /// Returns the differences as clauses. An Ingress of a missing class, or of one that belongs to
  /// ingress-nginx, is described as the class `nginx` of Keelson would serve it.
  static func clauses(for ingress: StoredObject, in view: ClusterView) -> [String] {
    guard let settings = classSettings(for: ingress, in: view) else { return [] }
    let translation = IngressTranslation(ingress, settings: settings, in: view)
    var clauses: [String] = []
    if let rejection = translation.rejection, !rejection.isMissingObject {
      clauses.append(rejectionPrefix + rejection.message)
    }
    clauses += translation.problems.filter {
      $0.reason != .ignoredAnnotation && !$0.isMissingObject
    }
    .map(\.message)
    clauses += annotationClauses(of: translation, in: ingress.meta.namespace)
    clauses += translation.nginx.differences(for: NetworkingV1.Ingress(ingress).spec)
    if settings.defaults == nil { clauses += defaultsClauses(for: ingress, translation) }
    var seen: Set<String> = []
    let all = clauses.map(formatAsClause).filter { seen.insert($0).inserted }
    guard all.count > countMax else { return all }
    return all.prefix(countMax - 1) + ["there are \(all.count - countMax + 1) more differences"]
  }

  /// Returns nil for an Ingress of another controller than Keelson and ingress-nginx.
  private static func classSettings(for ingress: StoredObject, in view: ClusterView)
    -> NginxClassSettings?
  {
    guard let ingressClass = IngressClasses.findClass(for: ingress.json, in: view),
      ingressClass.json["spec"]?["controller"]?.string != nginxController
    else { return NginxClassSettings.standard }
    return IngressClasses.isKeelsonClass(ingressClass) ? NginxClassSettings(of: ingressClass) : nil
  }

  /// Returns the differences as separate messages, after one about a class that does not exist.
  static func warnings(for ingress: StoredObject, in view: ClusterView) -> [String] {
    let warnings = clauses(for: ingress, in: view).map { "unlike in ingress-nginx, \($0)" }
    guard let name = IngressClasses.className(in: ingress.json),
      IngressClasses.findClass(for: ingress.json, in: view) == nil
    else { return warnings }
    let advice = name == IngressClasses.nginx ? classAdvice : "see 'keelson help ingress-nginx'"
    return ["the IngressClass \(name) does not exist; \(advice)"] + warnings
  }

  private static func annotationClauses(of translation: IngressTranslation, in namespace: String)
    -> [String]
  {
    let nginx = translation.nginx
    var clauses =
      translation.annotations.unsupported + nginx.differingErrors.map { "\($0), and is ignored" }
    if !nginx.ignoredDirectives.isEmpty {
      clauses.append("these directives have no effect: \(formatList(nginx.ignoredDirectives))")
    }
    if let url = nginx.authServer, url.scheme == "https",
      ObjectKey(serviceHost: url.host, from: namespace) == nil
    {
      clauses.append("auth-url must have a certificate that the nodes trust")
    }
    if translation.record.backends.contains(where: { !$0.externalHost.isEmpty }) {
      clauses.append(
        "ExternalName backends get the header Keelson-Hops, and must be outside of the cluster")
    }
    if nginx.clientAuthority != nil {
      clauses.append(
        "if a client certificate is required, HTTP is redirected before any other rule")
    }
    if nginx.hasServerAddressRules {
      clauses.append(
        "allow and deny in server-snippet precede redirects, and also apply to paths that have "
          + "their own source ranges")
    }
    return clauses + NginxValidation.differences(in: nginx)
  }

  /// Returns the effects of a class that has Keelson's own defaults. They are omitted for an
  /// Ingress that shows no sign of ingress-nginx, and whose routing would be the same.
  private static func defaultsClauses(for ingress: StoredObject, _ translation: IngressTranslation)
    -> [String]
  {
    let record = translation.record
    let annotations = ingress.meta.annotations
    var clauses: [String] = []
    if !NetworkingV1.Ingress(ingress).spec.tls.isEmpty {
      let redirect = annotations["nginx.ingress.kubernetes.io/ssl-redirect"]
      if !record.redirectsToHTTPS, redirect != "false" {
        clauses.append("HTTP is not redirected to HTTPS")
      }
      clauses.append("responses have no Strict-Transport-Security header")
    }
    if record.routes.contains(where: \.makesHostRegex) {
      clauses.append("the paths of other Ingresses on its hosts do not become regular expressions")
    }
    if translation.nginx.mayRestrictHosts {
      clauses.append("server-snippet and auth-tls-secret do not protect other Ingresses")
    }
    let isForNginx =
      annotations.keys.contains { $0.hasPrefix(bytes: "nginx.ingress.kubernetes.io/") }
      || IngressClasses.className(in: ingress.json)?.contains(bytes: "nginx") == true
    guard isForNginx || !clauses.isEmpty else { return [] }
    let setting = "\(NginxClassSettings.annotation)=\(NginxClassSettings.value)"
    return clauses + [
      "other defaults, such as the body size limit, differ unless the IngressClass has the "
        + "annotation \(setting)"
    ]
  }
}
