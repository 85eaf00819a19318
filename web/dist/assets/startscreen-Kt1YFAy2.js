
export{r as StartScreen}from"./startscreen-mzf_Eo8P.js";