import Base
public import NetworkModel
public import Objects

/// The settings with which an IngressClass replaces ingress-nginx and its ConfigMap.
public struct NginxClassSettings {
  /// Nil if the class has Keelson's own defaults.
  public private(set) var defaults: IngressPolicy.NginxDefaults?
  /// The annotations that apply to an Ingress that does not have them.
  private(set) var inherited: [String: String] = [:]
  /// The class's other ingress-nginx annotations, which have no effect.
  private(set) var unsupported: [String: String] = [:]
  /// The errors in the settings for HSTS and underscores, which then keep their defaults.
  private(set) var errors: [String] = []

  /// The class annotation that selects the defaults, and its only value.
  public static let (annotation, value) = ("keelson.dev/defaults", "ingress-nginx")

  private static let allowLists = ["allowlist-source-range", "whitelist-source-range"]
  private static let inheritedNames =
    allowLists + [
      "denylist-source-range", "force-ssl-redirect", "proxy-body-size", "proxy-buffer-size",
      "proxy-connect-timeout", "proxy-read-timeout", "proxy-send-timeout", "ssl-redirect",
    ]

  /// The settings of a class with Keelson's own defaults.
  public init() {}

  public init(of ingressClass: StoredObject) {
    self.init(annotations: ingressClass.meta.annotations)
  }

  /// The settings of the class that `keelson up --ingress-class nginx` creates.
  public static var standard: Self { Self(annotations: [annotation: value]) }

  private init(annotations: [String: String]) {
    guard annotations[Self.annotation] == Self.value else { return }
    var reader = AnnotationReader(annotations: annotations)
    var defaults = IngressPolicy.NginxDefaults()
    let age = reader.readInteger("hsts-max-age", in: 0...Int64(Int32.max)) ?? 31_536_000
    let subdomains =
      reader.readBool("hsts-include-subdomains") == false ? "" : "; includeSubDomains"
    let preload = reader.readBool("hsts-preload") == true ? "; preload" : ""
    if reader.readBool("hsts") != false { defaults.hsts = "max-age=\(age)\(subdomains)\(preload)" }
    defaults.keepsUnderscores = reader.readBool("enable-underscores-in-headers") == true
    defaults.bodyBytes = reader["proxy-body-size"].flatMap(NginxUnits.bytes) ?? defaults.bodyBytes
    (self.defaults, errors) = (defaults, reader.errors.map { "the IngressClass's " + $0 })
    for (key, text) in annotations where !reader.handled.contains(key) {
      guard let name = key.removingPrefix(AnnotationReader.prefix) else { continue }
      if Self.inheritedNames.contains(name) {
        inherited[key] = text
      } else {
        unsupported[key] = text
      }
    }
  }

  /// Returns the annotations of an Ingress with those that it inherits.
  func completing(_ annotations: [String: String]) -> [String: String] {
    var missing = inherited
    let keys = Self.allowLists.map { AnnotationReader.prefix + $0 }
    // The two names are synonyms, so either one replaces the class's list.
    if keys.contains(where: { annotations[$0]?.trimmed.isEmpty == false }) {
      for key in keys { missing[key] = nil }
    }
    return annotations.merging(missing) { $0.trimmed.isEmpty ? $1 : $0 }
  }
}
