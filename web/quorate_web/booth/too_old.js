// Only a browser without JavaScript modules loads this file. It cannot even parse start.js.
document.getElementById("loading").setAttribute("hidden", "");
document.getElementById("too-old").removeAttribute("hidden");
