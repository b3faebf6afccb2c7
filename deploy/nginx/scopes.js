// Chooses the cluster for each request by its scope. scopes.conf loads this file.

// The upstreams of scopes.conf, each with its scopes. A pattern must not match a word of the API's paths, such as "list" or "bad".
const clusters = {
  data: /^(data\d|user\.)/,
  mc: /^(mc\d|group\.)/,
};
const names = Object.keys(clusters);

// Paths that have a scope.
const scopePaths = [
  /^\/(?:dids|replicas|archives|redirect|locks|rules|requests(?:\/history)?)\/([^/]+)/,
  /^\/(?:accounts\/[^/]+\/scopes|scopes\/[^/]+)\/([^/]+)\/?$/,
];
// A rule is in one cluster, but its id does not say in which.
const rulePath = /^\/rules\/[0-9a-f-]{32,36}\/?$/;
// Lists that are joined from all clusters.
const listPaths = /^\/(scopes|rules|accounts\/[^/]+\/rules|replicas\/rse\/[^/]+)\/?$/;
// What you keep the same in all clusters. The first cluster answers.
const sharedPaths = /^\/(ping|accounts\/whoami|rses|rses\/[^/]+(\/(attr|protocols|lfns2pfns))?)\/?$/;

function refuse(r, status, exception, message) {
  r.headersOut['Content-Type'] = 'application/json';
  r.headersOut.ExceptionClass = exception;
  r.return(status, JSON.stringify({ ExceptionClass: exception, ExceptionMessage: message }));
}

function clusterOf(scope) {
  return names.find((name) => clusters[name].test(scope));
}

// addScopes adds the scopes in a JSON value to found. Metadata can have any key, so it does not count.
function addScopes(value, found) {
  if (value === null || typeof value !== 'object') return;
  if (typeof value.scope === 'string') found[value.scope] = true;
  Object.keys(value).forEach((key) => key === 'meta' || addScopes(value[key], found));
}

// scopesOf returns the scopes in the path and the body of a request.
function scopesOf(r) {
  const found = Object.create(null);
  scopePaths.forEach((pattern) => {
    const match = pattern.exec(r.uri);
    if (match && clusterOf(match[1])) found[match[1]] = true;
  });
  const text = r.requestText;
  try {
    addScopes(JSON.parse(text), found);
  } catch (e) {
    // There is no body, or the cluster will say what is wrong with it.
  }
  return Object.keys(found);
}

// askAll sends the request to all clusters as a GET with a query and no body, and calls done with their answers.
function askAll(r, args, done) {
  const answers = [];
  let pending = names.length;
  names.forEach((name, i) => r.subrequest('/_ask/' + name, { method: 'GET', args, body: '' }, (answer) => {
    answers[i] = {
      status: answer.status,
      type: answer.headersOut['Content-Type'],
      text: answer.responseText,
      whole: Number(answer.headersOut['Content-Length']) === answer.responseBuffer.length,
      more: 'X-Dapple-Next' in answer.headersOut,
    };
    if (--pending === 0) done(answers);
  }));
}

function reply(r, answer) {
  r.headersOut['Content-Type'] = answer.type;
  r.return(answer.status, answer.text);
}

// joinLists answers with the lists of all clusters, one after another. If a cluster fails, the whole request fails.
// It asks each for one page, because a page has a length: nginx does not tell a script that an answer without one broke off.
function joinLists(r) {
  if (['page_size', 'limit', 'after'].some((name) => name in r.args)) {
    return refuse(r, 400, 'InvalidObject', 'a list from all clusters has no pages: ask each cluster at its own address');
  }
  const query = r.variables.args ? r.variables.args + '&' : '';
  askAll(r, query + 'page_size=10000', (answers) => {
    const failed = answers.find((answer) => answer.status !== 200);
    if (failed) return reply(r, failed);
    if (answers.some((answer) => answer.more)) {
      return refuse(r, 400, 'InvalidObject', 'a cluster has more than 10000 lines of this list: ask each cluster at its own address');
    }
    if (!answers.every((answer) => answer.whole)) return refuse(r, 502, 'RucioException', 'the list of a cluster broke off: retry');
    const texts = answers.map((answer) => answer.text);
    const isArray = texts[0].startsWith('[');
    const text = isArray ? JSON.stringify(texts.reduce((all, part) => all.concat(JSON.parse(part)), [])) : texts.join('');
    reply(r, { status: 200, type: answers[0].type, text });
  });
}

// passToRule passes the request to the cluster that has the rule. It answers 404 only if all clusters do.
function passToRule(r) {
  askAll(r, '', (answers) => {
    const owner = answers.findIndex((answer) => answer.status === 200);
    if (owner >= 0) return r.internalRedirect('/_pass/' + names[owner]);
    reply(r, answers.find((answer) => answer.status !== 404) || answers[0]);
  });
}

function passByScope(r, scopes) {
  const homeless = scopes.find((scope) => !clusterOf(scope));
  if (homeless !== undefined) return refuse(r, 404, 'ScopeNotFound', `no cluster has the scope ${homeless}`);
  const cluster = clusterOf(scopes[0]);
  const other = scopes.find((scope) => clusterOf(scope) !== cluster);
  if (other !== undefined) {
    return refuse(r, 400, 'InvalidObject', `the scopes ${scopes[0]} and ${other} are in different clusters: send one request for each`);
  }
  r.internalRedirect('/_pass/' + cluster);
}

function route(r) {
  if (rulePath.test(r.uri)) return passToRule(r);
  if (r.method === 'GET' && listPaths.test(r.uri)) return joinLists(r);
  if (r.method === 'GET' && sharedPaths.test(r.uri)) return r.internalRedirect('/_pass/' + names[0]);
  const scopes = scopesOf(r);
  if (scopes.length > 0) return passByScope(r, scopes);
  // One cluster's answer would look complete, and a write would reach only one.
  refuse(r, 400, 'InvalidObject', 'the request names no scope of a cluster: send it to each cluster at its own address');
}

export default { route };
