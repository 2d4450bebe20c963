public import Base
import NetworkModel

/// The files from which haproxy 2.6 or later serves a `RouteTable`. They refer to each other by
/// relative path. Routes and filters are data for a fixed Lua script, in `Scripts/`. Only validated
/// names and numbers appear in the configuration.
public struct HAProxyFiles {
  private let table: RouteTable
  private let endpoints: BackendEndpoints
  private let hasIPv6: Bool
  private let internalRanges: [IPRange]
  /// The node's IPv4 address.
  private let nodeAddress: IPAddress?
  /// Whether the process that is being replaced uses passthrough.
  private let replacesPassthrough: Bool

  public static let configurationName = "haproxy.cfg"
  public static let fallbackCertificate = "fallback.pem"
  /// haproxy uses this directory as its root. It contains only sockets.
  public static let jail = "jail"
  /// A symbolic link to `.`, with which a socket has the same relative path in and outside of the
  /// jail. An old process connects to the address on which the new one listens.
  public static let jailLink = "\(jail)/\(jail)"
  /// The socket to which haproxy's Lua script sends password checks.
  public static let proxySocket = "\(jail)/proxy.sock"
  /// The admin command that prints the Ingress record and an error for each invalid path pattern.
  public static let patternsCommand = "show invalid-patterns"
  /// The list of the addresses that are not external. See `InternalAddresses`.
  public static let internalList = "internal.list"
  public static let socketVariable = "ADMIN_SOCKET"
  /// The maximum number of hosts that are excluded from a wildcard certificate. This many names of
  /// maximum length fit on one line of haproxy's certificate list.
  private static let exceptionsMax = 250
  /// The part of each buffer that is kept free for the headers that filters add.
  private static let addedHeaderBytes: Int64 = 12 << 10

  /// `previous` is the table of the running process.
  public init(
    _ table: RouteTable, endpoints: BackendEndpoints, hasIPv6: Bool, internalRanges: [IPRange],
    nodeAddress: IPAddress?, replacing previous: RouteTable? = nil
  ) {
    replacesPassthrough = previous?.passthrough.backends.isEmpty == false
    (self.table, self.endpoints, self.hasIPv6) = (table, endpoints, hasIPv6)
    (self.internalRanges, self.nodeAddress) = (internalRanges, nodeAddress)
  }

  public var all: [(name: String, text: String)] {
    var sections = [settings, "defaults\n" + Self.defaults, listeners, Self.routing]
    if table.limitsRate { sections.append(Self.limiting) }
    sections += [Self.forwarding, Self.builtInBackends]
    if table.limitsRate { sections.append(Self.limitTable) }
    if table.hasExternalDestinations { sections.append("resolvers host\n  parse-resolv-conf") }
    if table.usesExternalAuth { sections.append(Self.authentication) }
    if usesPassthrough { sections.append(passthrough) }
    sections += [Self.requestRing] + backends
    let ranges: String = internalRanges.map { "\($0)\n" }.joined()
    let directHosts = table.directHosts
    let hosts: String = directHosts.map { "\($0.key) \($0.backend.name)\n" }.joined()
    let series: String = directHosts.map { "\($0.key) \($0.series)\n" }.joined()
    let proxies: String = table.trustedProxies.map { "\($0)\n" }.joined()
    var generated: [(name: String, text: String)] = [
      (Self.internalList, ranges), ("own.map", ownDestinations),
      ("data.lua", "return \(LuaLiteral.text(of: table.luaData))\n"), ("hosts.map", hosts),
      ("series.map", series), ("proxies.list", proxies), ("certificates.list", certificates),
      (Self.configurationName, sections.joined(separator: "\n\n") + "\n"),
    ]
    if usesPassthrough {
      let lines: [String] = table.passthrough.backends.map { "\($0.key) \($0.value.name)\n" }
      generated.insert(("passthrough.map", lines.sorted().joined()), at: 0)
    }
    let scripts = embeddedFiles.map { (name: $0.key, text: $0.value) }
    return scripts.sorted { $0.name < $1.name } + generated
  }

  /// Returns a configuration that is valid if and only if haproxy can load this certificate.
  public static func validationConfiguration(of file: String, isAuthority: Bool) -> String {
    let options = isAuthority ? "crt \(fallbackCertificate) verify required ca-file" : "crt"
    return "frontend trial\n  timeout client 1s\n  bind unix@trial.sock ssl \(options) \(file)\n"
  }

  // MARK: - The configuration

  /// Whether TLS sessions can be resumed. haproxy would let a client resume a session under another
  /// server name, for which its certificate was not verified.
  private var resumesSessions: Bool { table.hosts.clientAuthorities.isEmpty }

  private var settings: String {
    var lines = [
      Self.globalSection, "tune.bufsize \(table.headerBytes + Self.addedHeaderBytes)",
      "tune.maxrewrite \(Self.addedHeaderBytes)",
    ]
    if !resumesSessions { lines.append("tune.ssl.cachesize 0") }
    return lines.joined(separator: "\n  ")
  }

  private static let globalSection = """
    # Keelson writes this file at each reload. Endpoints change in between, by admin.sock.
    global
      user haproxy
      group haproxy
      chroot \(jail)
      stats socket "unix@${\(socketVariable)-admin.sock}" mode 600 level admin expose-fd listeners
      fd-hard-limit 100000
      # Else the kernel would let us share a port with somebody else's haproxy.
      noreuseport
      ssl-default-bind-options ssl-min-ver TLSv1.2
      localpeer local
      lua-prepend-path ./?.lua
      lua-load-per-thread router.lua
    """

  private static let defaults = """
      mode http
      balance roundrobin
      option idle-close-on-response
      option redispatch 1
      retries 3
      retry-on conn-failure empty-response
      timeout connect 3s
      timeout http-request 30s
      timeout http-keep-alive 75s
      timeout client 5m
      timeout server 5m
      timeout client-fin 30s
      timeout tunnel 1h
    """

  private func binds(port: UInt16, options: String) -> [String] {
    ["bind 0.0.0.0:\(port) \(options)"] + (hasIPv6 ? ["bind [::]:\(port) v6only \(options)"] : [])
  }

  private static let proxyProtocol =
    "tcp-request connection expect-proxy layer4 if { src -f proxies.list }"

  private var listeners: String {
    // The script decides about client certificates, so that it can respond with an error.
    let verification = resumesSessions ? "" : " no-tls-tickets ca-ignore-err all crt-ignore-err all"
    let tlsOptions = " ssl crt-list certificates.list alpn h2,http/1.1" + verification
    var lines = ["frontend ingress"]
    for listener in table.listeners where !usesPassthrough || listener.port != table.ports.https {
      let tls = listener.usesTLS ? tlsOptions : ""
      lines += binds(port: listener.port, options: "name \(table.name(of: listener))\(tls)")
    }
    // The old process may still be waiting for the server name of a connection.
    if usesPassthrough || replacesPassthrough {
      lines.append(
        "bind unix@\(Self.jail)/tls.sock name https user haproxy mode 600 accept-proxy\(tlsOptions)"
      )
    }
    lines += [
      "bind unix@\(Self.jail)/relay.sock name relay user haproxy mode 600", Self.proxyProtocol,
      "tcp-request session set-var(sess.is_local) src_is_local",
    ]
    return (lines + Self.logging + [table.logsAccess ? Self.accessLog : "log-format -"])
      .joined(separator: "\n  ")
  }

  /// Writes a line for `RequestMetrics` about each request. It is the structured data of a syslog
  /// message, because a frontend has only one message format.
  private static let logging = [
    "log ring@requests format rfc5424 local0", "option dontlognull",
    "log-format-sd '%[var(txn.series)] %ST %Ta %U %B %[var(txn.method)]'",
    "tcp-request content set-log-level debug",
  ]

  /// Logs the requests whose level the script has raised.
  private static let accessLog = """
    log fd@3 len 4000 format raw local0 info
      log-format '%[var(txn.log)] status=%ST bytes=%B ms=%Ta backend=%b endpoint=%si'
      error-log-format 'access client=%ci error=%[fc_err]'
    """

  /// The buffer for `RequestMetrics`. If nobody reads it, the oldest lines are overwritten.
  private static let requestRing = """
    ring requests
      format rfc5424
      maxlen 1024
      size 1048576
    """

  /// The condition for the header with which ingress-nginx marks its requests to `auth-url`.
  private static let isSentFromNginx = "{ req.fhdr(X-Sent-From) -m str nginx-ingress-controller }"

  private static let routing = #"""
      acl relayed so_name -m str relay
      # A backend might read this as another host than the one that was matched.
      http-request deny deny_status 400 if { req.fhdr(host) -m reg '[/?*,@#\\[:space:]]' }
      http-request del-header Forwarded
      http-request del-header Proxy
      http-request set-header X-Real-IP %[src] if !relayed
      http-request set-header X-Forwarded-Port %[dst_port] if !relayed
      http-request set-var(txn.listener) so_name if !relayed
      http-request set-var(txn.listener) req.fhdr(Keelson-Listener) if relayed
      http-request set-var(txn.listener,ifnotset) req.fhdr(X-Forwarded-Proto) if relayed
      # After a reload, a keep-alive connection brings one more request to the old process. Its
      # rules and endpoints may be out of date, so the newest process routes the request, unless
      # it would need the client's certificate.
      http-request set-var(txn.backend) str(successor) if { stopping } !{ ssl_c_used }
      acl routed var(txn.backend) -m found
      http-request set-header Keelson-Listener %[var(txn.listener)] if routed
      http-request allow if routed
      http-request del-header Keelson-Listener
      http-request set-var(txn.method) method
      http-request set-var(txn.peer) req.fhdr(X-Real-IP)
      http-request set-var(txn.hops) req.hdr_val(Keelson-Hops)
      http-request set-var(txn.hops,ifnotset) int(0)
      http-request set-var(txn.sent_for) req.fhdr(X-Forwarded-For)
      http-request lua.join_forwarded_for if { req.fhdr_cnt(X-Forwarded-For) gt 1 }
      http-request set-var(txn.sent_proto) req.hdr(X-Forwarded-Proto)
      http-request set-var(txn.sent_host) req.fhdr(X-Forwarded-Host)
      http-request set-header X-Forwarded-For %[var(txn.peer)]
      http-request set-header X-Forwarded-Proto %[var(txn.listener),word(1,-)]
      http-request set-header X-Forwarded-Host %[req.fhdr(host)]
      http-request set-var(txn.host) 'req.fhdr(host),lower,regsub("\.?(:\d*)?$","")'
      acl has_dot_segment path -i -m reg '(/|%2f)(\.|%2e){1,2}(/|%2f|;|$)'
      http-request set-var(txn.has_dot_segment) bool(true) if has_dot_segment
      http-request set-var(txn.site) var(txn.listener),concat(/,txn.host) if !{ var(txn.has_dot_segment) -m found }
      http-request set-var(txn.backend) var(txn.site),map_str(hosts.map)
      http-request set-var(txn.series) var(txn.site),map_str(series.map) if routed
      http-request allow if routed
      http-request set-var(txn.is_subrequest) bool(true) if { req.fhdr(Keelson-Subrequest) -m found } || \#(isSentFromNginx)
      http-request lua.route
    """#

  /// The rules that run while the script has paused. See `rate_limit.lua`.
  private static let limiting = """
      acl limited var(txn.limit_key) -m found
      acl admitted var(txn.limit_time) -m found
      http-request track-sc0 var(txn.limit_key),sha1 table limits if limited
      http-request lua.check_limit if limited
      http-request sc-set-gpt(0,0) var(txn.limit_time) if admitted
      http-request sc-set-gpt(1,0) var(txn.limit_excess1) if admitted
      http-request sc-set-gpt(2,0) var(txn.limit_excess2) if admitted
      http-request lua.resume if limited
    """

  private static let forwarding = """
      http-request set-pathq %[path] if { var(txn.drops_query) -m found }
      http-request set-header Host %[var(txn.new_host)] if { var(txn.new_host) -m found }
      http-response lua.edit_response if { var(txn.edits_response) -m found }
      http-after-response set-header Strict-Transport-Security %[var(txn.hsts)] if { var(txn.hsts) -m found }
      http-after-response set-status 413 if { var(txn.is_too_large) -m found }
      use_backend %[var(txn.backend)]
      default_backend failed
    """

  /// The state of the rate limits. A full table drops its oldest entries. At a reload, the old
  /// process sends the table to the new one, so that the changes of an Ingress reset no limit.
  private static let limitTable = """
    peers reloads
      bind unix@\(jail)/peer.sock user haproxy mode 600
      server local

    backend limits
      stick-table type binary len 20 size 200000 expire 1h store gpt(3),conn_cur peers reloads
    """

  /// The rules that direct a request to `txn.external_host` and `txn.port`, if they are allowed.
  static let externalDestination = """
    http-request set-var(txn.address) var(txn.external_host),ipmask(32)
      http-request do-resolve(txn.address,host,ipv4) var(txn.external_host) if !{ var(txn.address) -m found }
      http-request return status 502 if !{ var(txn.address) -m ip 0.0.0.0/0 }
      # The author of an Ingress must not reach services that only the node itself may use.
      http-request return status 502 if { var(txn.address) -m ip \(UnreachableDestinations.localRanges.joined(separator: " ")) }
      http-request set-dst var(txn.address)
      http-request set-dst-port var(txn.port)
      acl is_internal var(txn.address) -m ip -f \(internalList)
      http-request set-var(txn.own) var(txn.external_host),concat(:,txn.port),map_str(own.map)
      http-request return status 502 if is_internal !{ var(txn.own) -m found }
      http-request set-dst var(txn.own) if is_internal
    """

  private static let builtInBackends = #"""
    backend successor
      option http-server-close
      http-request disable-l7-retry if !METH_GET
      server newest unix@/relay.sock

    # The script has failed, so the request may not have passed its access checks.
    backend failed
      http-request return status 500
    """#

  /// The sections that forward the script's requests to authentication services.
  private static let authentication = #"""
    frontend authentication
      bind unix@\#(jail)/auth.sock user haproxy mode 600
      http-request set-var(txn.backend) req.fhdr(Keelson-Backend)
      http-request set-var(txn.sni) req.fhdr(Keelson-Host)
      http-request set-var(txn.port) req.fhdr(Keelson-Port)
      http-request set-var(txn.hops) int(0)
      http-request del-header Keelson- -m beg
      http-request set-header Keelson-Subrequest true unless \#(isSentFromNginx)
      use_backend %[var(txn.backend)]
      default_backend external

    backend external
      http-request set-var(txn.external_host) var(txn.sni)
      \#(externalDestination)
      no option redispatch
      retries 0
      use-server plain if { var(txn.backend) -m str http }
      server plain 0.0.0.0:0 weight 0
      server tls 0.0.0.0:0 ssl sni var(txn.sni) verify required ca-file @system-ca
    """#

  private var usesPassthrough: Bool { !table.passthrough.backends.isEmpty }

  /// The sections that accept the connections of the HTTPS port while any host uses passthrough.
  /// Those for other hosts go to the frontend `ingress`, with the client's address. That frontend
  /// has the timeouts, but cannot end a connection whose client has stopped reading; `tcp-ut` does.
  private var passthrough: String {
    """
    defaults connections
      mode tcp
      balance roundrobin
      option redispatch 1
      retries 3
      timeout connect 3s
      timeout client 5m
      timeout server 5m
      timeout client-fin 30s
      timeout server-fin 5m
      timeout tunnel 1h

    frontend passthrough from connections
      \(binds(port: table.ports.https, options: "tcp-ut 1h").joined(separator: "\n  "))
      \(Self.proxyProtocol)
      tcp-request inspect-delay 30s
      # An endpoint may lead back to this port. The ClientHello then has a known random value.
      stick-table type binary len 32 size 100000 expire 1s store conn_cur
      tcp-request content track-sc0 req.payload(11,32) if { req.ssl_sni,lower,map_str(passthrough.map) -m found }
      tcp-request content reject if { sc0_conn_cur gt 1 }
      tcp-request content accept if { req.ssl_sni -m found }
      use_backend %[req.ssl_sni,lower,map_str(passthrough.map)]
      default_backend termination

    backend termination from connections
      timeout tunnel 24d
      server ingress unix@/tls.sock send-proxy-v2
    """
  }

  private var backends: [String] {
    let defaults = """
      defaults services
      \(Self.defaults)
        # A server may be this node itself, so that the request would return without end.
        http-request return status 508 unless { var(txn.hops) -m int 0:2 }
        http-request set-header Keelson-Hops %[var(txn.hops),add(sess.is_local)] if { var(sess.is_local) -m bool } || { var(txn.hops) -m int gt 0 }
        http-request set-timeout server var(txn.timeout) if { var(txn.timeout) -m found }
        http-request set-timeout tunnel var(txn.timeout) if { var(txn.timeout) -m int gt 3600000 }
      """
    return [defaults]
      + table.backends.map(table.servers).sorted { $0.name < $1.name }.map {
        $0.backendSection(with: endpoints[$0.backend] ?? [:])
      }
  }

  // MARK: - The lists

  /// Maps the hosts and ports that this node serves to its address. An `auth-url` often names the
  /// host of another Ingress, which can resolve to any node.
  private var ownDestinations: String {
    guard let nodeAddress, table.hasExternalDestinations else { return "" }
    let names = Set(table.entries.map(\.route.host)).union(table.hosts.aliases.keys)
    let hosts = names.filter { !HostPatternSet.isPattern($0) }.sorted() + ["\(nodeAddress)"]
    let ports = [table.ports.http, table.ports.https]
    let lines: [String] = hosts.flatMap { host in ports.map { "\(host):\($0) \(nodeAddress)\n" } }
    return lines.joined()
  }

  /// The certificate list. The first line is the default. A certificate is served only for the
  /// hosts in its Ingress, regardless of the names that it contains.
  private var certificates: String {
    let named = table.certificates.filter { !$0.key.isEmpty }.sorted { $0.key < $1.key }
    let exactHosts = named.map(\.key).filter { !$0.hasPrefix("*") }
    let byWildcard = Dictionary(grouping: exactHosts) { "*" + String($0.drop { $0 != "." }) }
    let lines = named.map { host, file in
      // Exclude from a wildcard the hosts that have another certificate. haproxy would otherwise
      // prefer a wildcard's ECDSA key to an exact host's RSA key.
      let exceptions = (byWildcard[host] ?? []).filter { table.certificates[$0] != file }
      let excluded: String = exceptions.prefix(Self.exceptionsMax).map { " !\($0)" }.joined()
      let authority = HostPatternSet.isPattern(host) ? nil : table.hosts.clientAuthorities[host]
      let options = authority.map { " [ca-file \($0) verify optional]" } ?? ""
      return "\(file)\(options) \(host)\(excluded)\n"
    }
    return "\(table.certificates[""] ?? Self.fallbackCertificate) !*\n" + lines.joined()
  }
}
