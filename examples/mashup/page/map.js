// Draws the state that a web server sends. A feed's text gets into the page only as text nodes.
const COLORS = { news: "#d1342f", restaurants: "#c97a00", sights: "#1f7a4d", "real-estate": "#4a55c7" };
const SILENCE_MS = 6000;
const $ = (id) => document.getElementById(id);
const load = async (file) => (await fetch(`/map/${file}.json`)).json();

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

// --- The map ---

const map = L.map("map", { minZoom: 1, maxZoom: 9, zoomSnap: 0.25 });
const showWorld = () => map.fitBounds([[-50, -130], [68, 160]]);
showWorld();
map.attributionControl.addAttribution(
  'Outlines: <a href="https://www.naturalearthdata.com">Natural Earth</a> | ' +
    'Places: <a href="https://www.geonames.org">GeoNames</a> (CC BY 4.0)',
);

const [world, places] = await Promise.all([load("countries"), load("places")]);
const countries = topojson.feature(world, world.objects.countries).features
  .filter((country) => country.properties.name !== "Antarctica");
const ringsOf = ({ geometry }) => geometry.coordinates.flat(geometry.type === "Polygon" ? 0 : 1);
// A ring that crosses the 180th meridian would be drawn across the whole map.
for (const ring of countries.flatMap(ringsOf)) {
  if (!ring.some(([lon], i) => i > 0 && Math.abs(lon - ring[i - 1][0]) > 180)) continue;
  for (const point of ring) if (point[0] < 0) point[0] += 360;
}
const outlines = L.geoJSON(countries, {
  style: ({ properties: { name } }) => ({
    color: "#a9b0a4", weight: 0.7, fillOpacity: 1,
    fillColor: name === $("region").value ? "#ffe9a8" : "#f6f4ec",
  }),
}).on("click", ({ layer }) => choose(layer.feature.properties.name)).addTo(map);

const labels = L.layerGroup(places.map(({ name, lat, lon }) =>
  L.tooltip([lat, lon], { content: element("span", {}, name), className: "place",
                          direction: "right", permanent: true })));
map.on("zoomend", () => (map.getZoom() >= 4 ? labels.addTo(map) : labels.remove()));

// The country that contains a point; on the coast, which the outlines simplify, the nearest one.
function regionOf({ lat, lon }) {
  let [nearest, distance] = ["", 0.5];
  for (const country of countries) {
    let inside = false;
    for (const ring of ringsOf(country)) {
      for (let i = 1; i < ring.length; i++) {
        const [a, b] = [ring[i - 1], ring[i]];
        const crosses = a[1] > lat !== b[1] > lat;
        if (crosses && lon < a[0] + ((lat - a[1]) * (b[0] - a[0])) / (b[1] - a[1])) inside = !inside;
        const away = Math.abs(a[0] - lon) + Math.abs(a[1] - lat);
        if (away < distance) [nearest, distance] = [country.properties.name, away];
      }
    }
    if (inside) return country.properties.name;
  }
  return nearest;
}

// --- Layers and news ---

const shown = new Map(); // by name: the layer, its JSON, its markers, and its row in the list
let news = [];

function describe(item, layer) {
  const title = item.link ? element("a", { href: item.link, target: "_blank", rel: "noopener" }, item.title)
                          : item.title;
  const notes = [layer.sample && "sample", layer.old_since_ms && "old"].filter(Boolean).join(", ");
  return element("div", {}, title, element("small", {}, item.text, notes && ` (${notes})`));
}

function draw(name, layer, visible) {
  const color = Object.hasOwn(COLORS, name) ? COLORS[name] : "#8a3fa8";
  const markers = L.layerGroup(layer.items.map((item) =>
    L.circleMarker([item.lat, item.lon], {
      radius: name === "news" ? 6.5 : 4.5, color: "white", weight: 1, fillColor: color,
      fillOpacity: layer.old_since_ms ? 0.35 : 1, className: `marker-${encodeURIComponent(name)}`,
    }).bindPopup(() => describe(item, layer))));
  const box = element("input", { type: "checkbox", checked: visible, style: `accent-color: ${color}` });
  box.onchange = () => (box.checked ? markers.addTo(map) : markers.remove());
  box.onchange();
  const count = layer.count > layer.items.length ? `${layer.items.length} of ${layer.count}` : layer.count;
  const source = `${count} ${layer.sample ? "sample " : ""}items from ${layer.provider}`;
  const warnings = [...layer.problems];
  if (layer.provider && layer.old_since_ms) {
    warnings.push(`Old data, not updated since ${new Date(layer.old_since_ms).toLocaleString()}.`);
  }
  const row = element("li", { id: `layer-${name}` },
    element("label", {}, box, ` ${name.replaceAll("-", " ")}`),
    element("small", {}, layer.provider ? source : "No data yet"),
    ...warnings.map((warning) => element("p", {}, warning)));
  return { markers, box, row };
}

function listNews() {
  const region = $("region").value;
  const rows = news.filter(({ item }) => !region || (item.region ??= regionOf(item)) === region)
    .map(({ item, layer }) => element("li", {}, describe(item, layer)));
  $("news").replaceChildren(...(rows.length ? rows : [element("li", {}, "No news here.")]));
}

function choose(region) {
  $("region").value = region;
  outlines.resetStyle();
  const country = countries.find(({ properties }) => properties.name === region);
  const mainland = country && ringsOf(country).reduce((a, b) => (b.length > a.length ? b : a));
  if (country) map.fitBounds(mainland.map(([lon, lat]) => [lat, lon]), { maxZoom: 5, padding: [60, 60] });
  else showWorld();
  listNews();
}
$("region").append(...countries.map(({ properties }) => properties.name).sort().map((name) => new Option(name)));
$("region").onchange = () => choose($("region").value);

function show({ layers }) {
  for (const name of new Set([...shown.keys(), ...Object.keys(layers)])) {
    const [before, layer, json] = [shown.get(name), layers[name], JSON.stringify(layers[name])];
    if (before?.json === json) continue;
    before?.markers.remove();
    if (layer) shown.set(name, { json, ...draw(name, layer, before?.box.checked ?? true) });
    else shown.delete(name);
    if (name !== "news") continue;
    news = layer?.items.map((item) => ({ item, layer })) ?? [];
    listNews();
  }
  $("layers").replaceChildren(...Object.keys(layers).map((name) => shown.get(name).row));
}

// `stale`: the web server's copy of the state may lack changes.
function showStatus({ server, poller }, stale) {
  const news = stale ? "It is not getting updates from Pando, so the data may be old."
                     : `${poller ?? "No server"} polls the providers.`;
  $("status").textContent = `Served by ${server}. ${news}`;
}

// --- Following a web server, and the next one if it fails ---

let servers = [location.origin];

function follow(server) {
  const events = new EventSource(`${server}/events`);
  let state;
  let silence = setTimeout(moveOn, SILENCE_MS);
  function moveOn() {
    clearTimeout(silence);
    events.close();
    $("status").textContent = "Looking for a web server. The data may be old.";
    setTimeout(follow, 500, servers[(servers.indexOf(server) + 1) % servers.length]);
  }
  events.onerror = moveOn;
  events.onmessage = ({ data }) => {
    clearTimeout(silence);
    silence = setTimeout(moveOn, SILENCE_MS);
    const message = JSON.parse(data);
    if (message.layers) {
      state = message;
      servers = [...new Set([...servers, ...state.servers])];
      show(state);
    }
    showStatus(state, message.stale);
  };
}
follow(location.origin);
