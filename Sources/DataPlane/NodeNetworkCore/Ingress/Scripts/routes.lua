-- Finds the route of a request. See IngressRoute+Key.swift for the keys.

local Pattern = require("pattern")
local Request = require("request")
local data = require("data")
local nginx_servers = require("nginx_servers")
local url = require("url")

local routes = {patterns = {}}
-- For each host: its routes by key, its regular expressions, and the length of its longest key.
local sites = {}

local function add_pattern(text, route)
  local mode = route.listener and "whole" or route.is_nginx and "nginx" or "start"
  local pattern = Pattern.new(text, mode, route.owner)
  table.insert(routes.patterns, pattern)
  return pattern
end

for rank, route in ipairs(data.routes) do
  local site = sites[route.host] or {keys = {}, patterns = {}, longest = 0}
  sites[route.host] = site
  route.rank, route.owner, route.weight = rank, data.owners[route.name], 0
  for _, target in ipairs(route.targets) do route.weight = route.weight + target.weight end
  for _, condition in ipairs(route.conditions) do
    condition.regex = condition.pattern and add_pattern(condition.pattern, route)
  end
  route.regex = route.key:sub(1, 1) == "~" and add_pattern(route.key:sub(2), route)
  if route.is_nginx then
    site.is_nginx, site.defaults = true, site.defaults or route.owner.nginx
  elseif route.regex then
    table.insert(site.patterns, route)
  else
    site.keys[route.key] = site.keys[route.key] or {}
    table.insert(site.keys[route.key], route)
    site.longest = math.max(site.longest, #route.key)
  end
end

local function host_patterns(host)
  local patterns = {host}
  if host:sub(1, 1) ~= "." then
    for dot in host:gmatch("()%.") do table.insert(patterns, "*" .. host:sub(dot)) end
  end
  table.insert(patterns, "")
  return patterns
end

local function is_in_scope(scope, patterns)
  for _, pattern in ipairs(patterns) do
    if scope[pattern] ~= nil then return scope[pattern] end
  end
  return true
end

local sources = {method = Request.method, header = Request.header, query = Request.parameter}

-- Returns whether a route or a location applies to the request's listener and host.
function routes.serves(route, request)
  if route.listener then
    if route.listener ~= request.listener then return false end
  elseif request.listener ~= "http" and request.listener ~= "https" then
    return false
  elseif route.host:sub(1, 1) == "*" and route.host ~= request.hosts[2] then
    return false -- The wildcard of an Ingress matches only one label.
  end
  return is_in_scope(route.owner.scope, request.hosts)
end

local function matches(route, request, path)
  if not routes.serves(route, request) or not is_in_scope(route.scope, request.hosts) then
    return false
  end
  if route.regex and not route.regex:matches(request, path) then return false end
  for _, condition in ipairs(route.conditions) do
    local value, regex = sources[condition.source](request, condition.name), condition.regex
    if not value or value ~= condition.value and not (regex and regex:matches(request, value)) then
      return false
    end
  end
  return true
end

-- Returns the first matching route of the list, unless `best` takes precedence.
local function improve(best, list, request, path)
  if not list then return best end
  for _, route in ipairs(list) do
    if best and best.rank < route.rank then break end
    if matches(route, request, path) then return route end
  end
  return best
end

local function find_in(site, request, path)
  local text = (path .. "/"):sub(1, site.longest)
  local best = improve(nil, site.keys[path .. "/?"], request, path)
  for slash in text:gmatch("()/") do
    best = improve(best, site.keys[text:sub(1, slash)], request, path)
  end
  return improve(best, site.patterns, request, path)
end

-- Returns the names under which the request's routes are found, from the most specific one.
local function hosts_of(request)
  local patterns = host_patterns(request.host)
  if request.listener ~= "http" and request.listener ~= "https" then return patterns end
  for _, pattern in ipairs(patterns) do
    local alias, site = data.aliases[pattern], sites[pattern]
    -- An alias has no routes of its own, except for ACME challenges.
    local is_challenge = site and request.path:find("^/%.well%-known/acme%-challenge/")
    if alias and not is_challenge and is_in_scope(data.owners[alias.owner].scope, patterns) then
      return host_patterns(alias.host)
    end
    if site then break end
  end
  return patterns
end

-- Returns the route, and whether nginx would redirect the request to add a trailing slash.
function routes.find(request, path)
  request.hosts = request.hosts or hosts_of(request)
  local default
  for _, host in ipairs(request.hosts) do
    local site = sites[host]
    if site then
      local route = find_in(site, request, path)
      if route then return route end
      if site.is_nginx then
        local found, needs_slash = nginx_servers.find(host, request, path, routes.serves)
        if found then return found.key == "?" and default or found, needs_slash end
      end
      default = default or improve(nil, site.keys["?"], request, path)
    end
  end
  return default
end

-- Returns the ingress-nginx defaults of the rules without a host, if no rule names the host.
function routes.default_server(request)
  for _, host in ipairs(request.hosts) do
    if sites[host] then return host == "" and sites[host].defaults end
  end
end

-- Returns the restricted route that the request avoids by the spelling of its path, if any.
-- Most backends read //%61dmin as /admin.
function routes.find_bypassed(request, found)
  local path = request.path
  if not path:find("[%%;\\\128-\255]") and not path:find("//", 1, true) then return nil end
  local route = routes.find(request, url.encode(request:clean_path()))
  if not route or route == found then return nil end
  local has_same_checks = found and found.owner == route.owner
  return (route.blocked or route.owner.restricted and not has_same_checks) and route
end

return routes
