
export{r as StartScreen}from"./startscreen-BgB6qFnN.js";