// A browser without JavaScript modules cannot even parse start.js.
if (!("noModule" in document.createElement("script"))) {
  document.getElementById("loading").setAttribute("hidden", "");
  document.getElementById("too-old").removeAttribute("hidden");
}
