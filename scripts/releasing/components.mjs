// Called by components.sh with the project.assets.json of each program. A component without a licence is an error.
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const read = (file) => readFileSync(file, "utf8").replace(/^\uFEFF/, "").replaceAll("\r", "").trim();
const projects = process.argv.slice(2).map((file) => JSON.parse(read(file)));

const noticesIn = (directory) =>
  readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.isFile() && /^(licen[cs]e|notice|third-?party-?notices)/i.test(entry.name))
    .map((entry) => read(join(directory, entry.name)));

function directoryOf(name, version) {
  const folders = Object.keys(projects[0].packageFolders);
  return folders.map((folder) => join(folder, name.toLowerCase(), version)).find(existsSync);
}

function fromNuGet(name, version) {
  const directory = directoryOf(name, version);
  const nuspec = read(join(directory, `${name.toLowerCase()}.nuspec`));
  const field = (tag) => nuspec.match(`<${tag}(?: [^>]*)?>([^<]*)<`)?.[1].replaceAll("&amp;", "&");
  const notices = [field("copyright") ?? `Authors: ${field("authors")}`, ...noticesIn(directory)];
  if (!nuspec.includes('<license type="file"'))
    return { name, version, source: "NuGet", licence: field("license") ?? field("licenseUrl"), notices };
  const text = read(join(directory, field("license").replaceAll("\\", "/")));
  const licence = text.includes("Permission is hereby granted, free of charge") ? "MIT" : "see its notice";
  return { name, version, source: "NuGet", licence, notices: [...notices, text] };
}

// Compilers and analyzers have no assemblies for run time. The file _._ stands for an empty directory.
function nuGetPackages() {
  const ships = (library) =>
    library.type === "package" && Object.keys(library.runtime ?? {}).some((file) => !file.endsWith("_._"));
  const libraries = projects.flatMap((project) => Object.values(project.targets).flatMap(Object.entries));
  const names = new Set(libraries.filter(([, library]) => ships(library)).map(([name]) => name));
  return [...names].sort().map((name) => fromNuGet(...name.split("/")));
}

function runtimePack(prefix) {
  const packs = Object.values(projects[0].project.frameworks).flatMap((framework) => framework.downloadDependencies);
  const { name, version } = packs.find((pack) => pack.name.startsWith(prefix));
  return [name, version.match(/[\d.]+/)[0]];
}

function runtime() {
  const pack = runtimePack("Microsoft.NETCore.App.Runtime.NativeAOT.");
  const native = join(directoryOf(...pack), "runtimes", pack[0].split(".").at(-1), "native");
  const zlib = readFileSync(join(native, "libz.a"), "latin1").match(/\d+\.\d+\.\d+\.zlib-ng/)[0];
  return [
    { ...fromNuGet(...pack), name: ".NET runtime" },
    { ...fromNuGet(...runtimePack("Microsoft.AspNetCore.App.Runtime.")), name: "ASP.NET Core" },
    { name: "zlib", version: zlib, source: ".NET", licence: "Zlib", notices: ["See the notices of the .NET runtime."] },
  ];
}

function npmPackages() {
  return Object.entries(JSON.parse(read("package-lock.json")).packages)
    .filter(([path, entry]) => path !== "" && !entry.dev && !entry.devOptional)
    .map(([path]) => ({ ...JSON.parse(read(join(path, "package.json"))), notices: noticesIn(path) }))
    .map(({ name, version, license, notices }) => ({ name, version, source: "npm", licence: license, notices }));
}

function fromDebian(name, licence, debianPackage) {
  const versions = execFileSync("dpkg-query", ["-W", "-f", "${Version}\n", debianPackage], { encoding: "utf8" });
  const copyright = `/usr/share/doc/${debianPackage}/copyright`;
  const notice = existsSync(copyright) ? read(copyright) : `See the copyright file of the package ${debianPackage}.`;
  return { name, version: versions.split("\n")[0], source: "Debian", licence, notices: [notice] };
}

const components = [
  ...runtime(),
  fromDebian("SQLite", "public domain", "libsqlite3-dev"),
  fromDebian("glibc (linked into orc-runtime)", "LGPL-2.1-or-later", "libc6-dev"),
  ...nuGetPackages(),
  ...npmPackages(),
];
const unlicensed = components.filter((component) => !component.licence).map((component) => component.name);
if (unlicensed.length > 0) throw new Error(`these components name no licence: ${unlicensed.join(", ")}`);

const row = (name, version, source, licence) =>
  `${name.padEnd(54)} ${version.padEnd(19)} ${source.padEnd(6)} ${licence}`;
const section = (title, text) => `\n======== ${title}\n\n${text}`;
const namesByNotice = new Map();
for (const { name, notices } of components)
  for (const notice of new Set(notices)) namesByNotice.set(notice, [...(namesByNotice.get(notice) ?? []), name]);

console.log("Orchestrator contains these components of others. Their notices follow the table.\n");
console.log(row("COMPONENT", "VERSION", "FROM", "LICENCE"));
for (const { name, version, source, licence } of components) console.log(row(name, version, source, licence));
for (const [notice, names] of namesByNotice) console.log(section(names.join(", "), notice));
for (const licence of ["Apache-2.0", "LGPL-2.1"])
  console.log(section(`The licence ${licence}`, read(`/usr/share/common-licenses/${licence}`)));
